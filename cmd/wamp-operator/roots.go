package main

// The released image has no certificates of public authorities. These are used where the system has none.
import _ "golang.org/x/crypto/x509roots/fallback"
