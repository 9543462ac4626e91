package transport

import (
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/net/idna"
)

// The header Origin of a browser's request holds the site whose page sent it. Browsers let any page
// connect anywhere unless the server refuses (RFC 6455, section 10.2). Without a check, a router
// with an open realm inside a company would be open to every page that someone there visits.
//
// By default, Crossbar.io accepts every origin, and nexus only the request's own host and port.
// This router accepts the own host on any port, so that a page from the same machine works.

// origin is a web origin (RFC 6454, section 4) as browsers write it: lower case, names in ASCII,
// and no port where it is the scheme's default.
type origin struct{ scheme, host, port string }

// parseOrigin reads scheme://host or scheme://host:port. A text with anything else, like a user, a
// path or an empty label in its name, is not an origin.
func parseOrigin(text string) (o origin, ok bool) {
	u, err := url.Parse(text)
	if err != nil || u.Scheme == "" || !strings.EqualFold(text, u.Scheme+"://"+u.Host) || strings.HasSuffix(u.Host, ":") {
		return origin{}, false
	}
	o = origin{strings.ToLower(u.Scheme), u.Hostname(), u.Port()}
	if o.scheme == "http" && o.port == "80" || o.scheme == "https" && o.port == "443" {
		o.port = ""
	}
	if strings.HasPrefix(u.Host, "[") {
		ip, err := netip.ParseAddr(o.host)
		o.host = ip.String()
		return o, err == nil
	}
	if o.host = strings.ToLower(o.host); strings.ContainsFunc(o.host, func(r rune) bool { return r >= utf8.RuneSelf }) {
		o.host, err = idna.Lookup.ToASCII(o.host)
	}
	return o, err == nil && nameOfHost(o.host)
}

// nameOfHost reports whether a name consists of valid labels. Underscores are not standard, but
// some internal names have them.
func nameOfHost(name string) bool {
	for label := range strings.SplitSeq(name, ".") {
		if label == "" || strings.Trim(label, "abcdefghijklmnopqrstuvwxyz0123456789-_") != "" {
			return false
		}
	}
	return true
}

// parseAllowed reads an allowed origin. With below it stands for every name below its host, and not
// for the host itself.
func parseAllowed(text string) (o origin, below, ok bool) {
	scheme, host, below := strings.Cut(text, "://*.")
	if below {
		text = scheme + "://" + host
	}
	o, ok = parseOrigin(text)
	_, err := netip.ParseAddr(o.host)
	return o, below, ok && (!below || err != nil) // nothing is below an address
}

// allows reports whether an allowed origin, which may stand for all names below one, is or covers o.
func allows(allowed string, o origin) bool {
	a, below, ok := parseAllowed(allowed)
	switch {
	case !ok || a.scheme != o.scheme || a.port != o.port:
		return false
	case below:
		return strings.HasSuffix(o.host, "."+a.host)
	}
	return a.host == o.host
}

// The origins of pages from files: browsers send the first, and WebViews of Android, Cordova and
// Electron the second. Sandboxed frames of any site send the first too.
const (
	noOrigin   = "null"
	fileOrigin = "file://"
)

// localPage reports whether an origin is that of a page from this machine or from a file.
func localPage(text string) bool {
	if text == noOrigin || text == fileOrigin {
		return true
	}
	o, ok := parseOrigin(text)
	if !ok {
		return false
	}
	ip, err := netip.ParseAddr(o.host)
	return o.host == "localhost" || strings.HasSuffix(o.host, ".localhost") || err == nil && ip.IsLoopback()
}

// CheckOrigins returns an error when a list of allowed origins is invalid. An origin is written as
// browsers send it, scheme://host or scheme://host:port. A host that begins with "*." stands for
// every name below it; "null" and "file://" are the origins of pages from files; "*" alone allows
// every page.
func CheckOrigins(origins []string) error {
	for _, o := range origins {
		if o == "*" || o == noOrigin || o == fileOrigin {
			continue
		}
		if _, _, ok := parseAllowed(o); !ok {
			return fmt.Errorf("%q is not an origin: write scheme://host as browsers send it, for example https://app.example.com or https://*.example.com; or \"*\" for every page", o)
		}
	}
	return nil
}

// originAllowed reports whether the page that sent a request may connect.
func (c *Config) originAllowed(r *http.Request) bool {
	text := r.Header.Get("Origin")
	if text == "" || slices.Contains(c.Origins, "*") {
		return true
	}
	if len(r.Header.Values("Origin")) > 1 {
		return false
	}
	if c.LocalPages && localPage(text) {
		return true
	}
	switch text {
	case noOrigin:
		return slices.Contains(c.Origins, noOrigin)
	case fileOrigin: // only pages from files send it, and "null" allows these
		return slices.Contains(c.Origins, fileOrigin) || slices.Contains(c.Origins, noOrigin)
	}
	o, ok := parseOrigin(text)
	if !ok {
		return false
	}
	if len(c.Origins) == 0 {
		return o.isHostOf(r)
	}
	return slices.ContainsFunc(c.Origins, func(allowed string) bool { return allows(allowed, o) })
}

// ListsOrigin reports whether allowed origins name that of a web site. "*" names none.
func ListsOrigin(origins []string, text string) bool {
	o, ok := parseOrigin(text)
	return ok && slices.ContainsFunc(origins, func(allowed string) bool { return allows(allowed, o) })
}

// isHostOf reports whether the origin has the host to which a request was sent.
func (o origin) isHostOf(r *http.Request) bool {
	own, ok := parseOrigin("http://" + r.Host)
	return ok && own.host == o.host
}

// refuseOrigin answers a request whose page may not connect.
func (s *Server) refuseOrigin(w http.ResponseWriter, r *http.Request) {
	http.Error(w, s.originRefusal(r), http.StatusForbidden)
}

// originRefusal counts a request whose page may not connect, and returns the reason.
func (s *Server) originRefusal(r *http.Request) string {
	s.Stats.RefusedOrigin.Add(1)
	if from, ok := r.Context().Value(pendingConnKey{}).(*pendingConn); ok {
		from.foreign.Store(true)
	}
	text := r.Header.Get("Origin")
	if o, ok := parseOrigin(text); ok && len(s.cfg.Origins) > 0 && o.isHostOf(r) {
		const remedy = "that is the router's own address, which some programs send too: add it to allowedOrigins, or make the program send no Origin"
		s.refused(r.Context(), fmt.Sprintf("pages of the origin %q may not connect; %s", text, remedy))
		return fmt.Sprintf("Pages of the origin %q may not connect here; %s.", text, remedy)
	}
	s.refused(r.Context(), fmt.Sprintf("pages of the origin %q may not connect", text))
	hint := "pages of this host may"
	if len(s.cfg.Origins) > 0 {
		hint = "the allowed origins of this router do not name it"
	}
	return fmt.Sprintf("Pages of the origin %q may not connect here: %s. Whoever runs this router can add it to the allowed origins.",
		text, hint)
}
