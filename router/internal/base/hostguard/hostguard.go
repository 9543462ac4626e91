// Package hostguard protects servers without authentication from DNS rebinding.
package hostguard

import (
	"net"
	"net/url"
)

// Allowed reports whether the header Host is an IP address or localhost. A web page could have bound
// any other name to the server's address.
func Allowed(header string) bool {
	host := (&url.URL{Host: header}).Hostname()
	return host == "localhost" || net.ParseIP(host) != nil
}
