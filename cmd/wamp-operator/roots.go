package main

// The released image contains no root CA certificates. This import embeds a set, which is used if the system has none.
import _ "golang.org/x/crypto/x509roots/fallback"
