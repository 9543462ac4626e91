package dialing

import (
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// This file masks passwords in the router addresses that clients print.

// mask replaces a password. url.URL.Redacted uses the same text.
const mask = "xxxxx"

// Redact returns the address of a router without its password. It also handles an invalid URL, since the
// special characters of a password are a likely cause of that.
func Redact(address string) string {
	u, err := url.Parse(address)
	if err == nil && u.User == nil && u.Opaque == "" && !strings.HasSuffix(u.Host, ":") && !portMayBeginPassword(u) {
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
		end = len(address) // no @ follows, as when a list of addresses was split at a comma in the password
	}
	// Without a colon, mask the whole user part: it is a token, or the tail of a password that was split at a comma.
	start += strings.Index(address[start:end], ":") + 1
	return address[:start] + mask + address[end:]
}

// portMayBeginPassword reports whether the apparent port of u may be the start of an unescaped password, because an @
// follows it. For example, ws://user:12/34@host parses as host "user" and port 12. An @ in the value of a query parameter
// does not count.
func portMayBeginPassword(u *url.URL) bool {
	parameter, _, _ := strings.Cut(u.RawQuery, "=")
	return u.Port() != "" && strings.Contains(u.Path+parameter+u.Fragment, "@")
}

// listEntry matches an optional [scheme://]user:password@, and the text up to the next comma.
var listEntry = regexp.MustCompile(`(([^,:]*://)?[^,:/?#@]*:[^:/?#@]*@)?[^,]*`)

// SplitAddresses splits a list of addresses at commas. It does not split inside a password, because [Redact] could not recognize and
// mask the pieces.
func SplitAddresses(list string) []string { return listEntry.FindAllString(list, -1) }

// AddressFields splits a list of addresses at commas and white space, and omits empty entries. Like [SplitAddresses], it does not split at a
// comma inside a password.
func AddressFields(list string) []string {
	var addresses []string
	for field := range strings.FieldsSeq(list) {
		addresses = append(addresses, SplitAddresses(field)...)
	}
	return slices.DeleteFunc(addresses, func(address string) bool { return address == "" })
}
