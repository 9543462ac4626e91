// Package weborigin parses web origins. Routers and the operator share it, so that both accept the same allowedOrigins.
package weborigin

import (
	"net/netip"
	"net/url"
	"strings"
	"unicode/utf8"

	"golang.org/x/net/idna"
)

// Origin is a web origin (RFC 6454, section 4) as browsers write it: lower case, names in ASCII,
// and no port where it is the scheme's default.
type Origin struct{ Scheme, Host, Port string }

// Parse reads scheme://host or scheme://host:port. A text with anything else, like a user, a
// path or an empty label in its name, is not an origin.
func Parse(text string) (o Origin, ok bool) {
	u, err := url.Parse(text)
	if err != nil || u.Scheme == "" || !strings.EqualFold(text, u.Scheme+"://"+u.Host) || strings.HasSuffix(u.Host, ":") {
		return Origin{}, false
	}
	o = Origin{strings.ToLower(u.Scheme), u.Hostname(), u.Port()}
	if o.Scheme == "http" && o.Port == "80" || o.Scheme == "https" && o.Port == "443" {
		o.Port = ""
	}
	if strings.HasPrefix(u.Host, "[") {
		ip, err := netip.ParseAddr(o.Host)
		o.Host = ip.String()
		return o, err == nil
	}
	if o.Host = strings.ToLower(o.Host); strings.ContainsFunc(o.Host, func(r rune) bool { return r >= utf8.RuneSelf }) {
		o.Host, err = idna.Lookup.ToASCII(o.Host)
	}
	return o, err == nil && isValidHostName(o.Host)
}

// IsLoopback reports whether the origin's host is the machine on which the browser runs.
func (o Origin) IsLoopback() bool {
	ip, err := netip.ParseAddr(o.Host)
	return o.Host == "localhost" || strings.HasSuffix(o.Host, ".localhost") || err == nil && ip.IsLoopback()
}

// isValidHostName reports whether a name consists of valid labels. Underscores are not standard, but
// some internal names have them.
func isValidHostName(name string) bool {
	for label := range strings.SplitSeq(name, ".") {
		if label == "" || strings.Trim(label, "abcdefghijklmnopqrstuvwxyz0123456789-_") != "" {
			return false
		}
	}
	return true
}

// ParseAllowed parses an entry of allowedOrigins. The result subdomains is true for the form scheme://*.host, which matches
// every subdomain of the host, but not the host itself.
func ParseAllowed(text string) (o Origin, subdomains, ok bool) {
	scheme, host, subdomains := strings.Cut(text, "://*.")
	if subdomains {
		text = scheme + "://" + host
	}
	o, ok = Parse(text)
	_, err := netip.ParseAddr(o.Host)
	return o, subdomains, ok && (!subdomains || err != nil) // an IP address has no subdomains
}

// The Origin headers of pages that are loaded from local files. Browsers send Null, and the WebViews of Android, Cordova and
// Electron send File. Sandboxed frames of any site send Null too.
const (
	Null = "null"
	File = "file://"
)

// IsValidAllowed reports whether a text is a valid entry of allowedOrigins.
func IsValidAllowed(text string) bool {
	_, _, ok := ParseAllowed(text)
	return ok || text == "*" || text == Null || text == File
}
