package main

// The released image has no CA bundle. This import embeds the public root certificates, as a fallback for a system without
// any.
import _ "golang.org/x/crypto/x509roots/fallback"
