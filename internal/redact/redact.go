// Package redact removes secrets from what clients print.
package redact

import (
	"net/url"
	"strings"
)

// mask is what url.URL.Redacted writes too.
const mask = "xxxxx"

// Address returns the address of a router without its password. It also handles an invalid URL, since the
// special characters of a password are a likely cause of that.
func Address(address string) string {
	u, err := url.Parse(address)
	if err == nil && u.User == nil && u.Opaque == "" && !strings.HasSuffix(u.Host, ":") {
		return address
	}
	start := 0
	if scheme, _, found := strings.Cut(address, "://"); found {
		start = len(scheme + "://")
	}
	end := strings.LastIndex(address, "@")
	if end < start {
		if start == 0 || !strings.Contains(address[start:], ":") {
			return address
		}
		end = len(address) // a list of addresses was split at a comma in the password
	}
	// A name without a password is hidden too: it is a token, or the rest of such a password.
	start += strings.Index(address[start:end], ":") + 1
	return address[:start] + mask + address[end:]
}
