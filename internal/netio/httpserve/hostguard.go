package httpserve

import (
	"net"
	"net/url"
)

// HostAllowed reports whether the header Host is an IP address or localhost. A web page could have bound
// any other name to the address of a server without authentication (DNS rebinding).
func HostAllowed(header string) bool {
	host := (&url.URL{Host: header}).Hostname()
	return host == "localhost" || net.ParseIP(host) != nil
}
