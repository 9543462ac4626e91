package auth

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/rules/weborigin"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Browsers add cookies and client certificates to the requests of any web page. Not every page that may connect may also
// act as the user: another port or http:// of the router's host can serve the pages of someone else.

// trustsCookies reports whether a request comes from a trusted page, or from no page at all.
func (a *Attempt) trustsCookies() bool {
	request := a.headers()
	if origin := request.Get("Origin"); origin != "" {
		return transport.ListsOrigin(a.Origins, origin) || a.isOwnOrigin(origin)
	}
	// Requests for links, images and scripts have no Origin, so check Sec-Fetch-Site. That header is available only during a
	// connection's first session.
	site := request.Get("Sec-Fetch-Site")
	return a.Connection != nil && a.Connection.Request != nil && !slices.Contains([]string{"cross-site", "same-site"}, site)
}

// isUnlistedPage reports whether a request comes from a page of another origin that may connect only by default.
func (a *Attempt) isUnlistedPage() bool {
	origin := a.headers().Get("Origin")
	return origin != "" && len(a.Origins) == 0 && !a.isOwnOrigin(origin)
}

// checkAnonymousPage returns a *Refusal if a page may not log in anonymously. A web site can point its own name at a router in a
// private network (DNS rebinding), and its pages then pass as the router's own. It cannot do that with TLS, since the router has no
// certificate for its name. If origins are listed, the transport has admitted no others.
func (a *Attempt) checkAnonymousPage() error {
	origin := a.headers().Get("Origin")
	if origin == "" || len(a.Origins) > 0 {
		return nil
	}
	if page, _ := weborigin.Parse(origin); page.Scheme != "http" || !transport.IsPublicName(page.Host) {
		return nil
	}
	return &Refusal{URI: wamp.ErrAuthenticationRequired, Logged: true, Message: fmt.Sprintf(
		"a page without TLS cannot be anonymous unless its origin is listed: add %.200q to allowedOrigins, or make a program send no Origin", origin)}
}

// isOwnOrigin reports whether origin has the scheme, host and port to which the request was sent. If that host is the
// client's own machine, any port counts, such as that of a development server.
func (a *Attempt) isOwnOrigin(origin string) bool {
	page, ok := weborigin.Parse(origin)
	own, _ := weborigin.Parse(page.Scheme + "://" + a.headers().Get("Host"))
	switch {
	case !ok || page.Host != own.Host:
		return false
	case page.IsLoopback():
		return true
	}
	// A page of https can reach the router only with TLS, which a proxy may have ended without a header that says so.
	return page.Port == own.Port && (page.Scheme == "https" || page.Scheme == "http" && a.usedPlainHTTP(own.Port))
}

// usedPlainHTTP reports whether the client is known to have sent its request without TLS. port is that of the header Host, and
// empty for the default port of either scheme. X-Forwarded-Proto needs no trusted proxy, because pages cannot set it.
func (a *Attempt) usedPlainHTTP(port string) bool {
	if a.Connection.TLS != nil {
		return false
	}
	scheme, _, _ := strings.Cut(strings.ToLower(a.headers().Get("X-Forwarded-Proto")), ",")
	return scheme == "http" || scheme == "ws" || scheme == "" && port != ""
}

// acceptsCookie reports whether a log-in cookie that the client has sent counts, and notes it otherwise.
func (a *Attempt) acceptsCookie() bool {
	trusted := a.trustsCookies()
	if !trusted {
		a.noteIgnoredCookie()
	}
	return trusted
}

// noteIgnoredCookie records for the refusal and the log that a cookie does not count because of the page's origin.
func (a *Attempt) noteIgnoredCookie() {
	origin := a.headers().Get("Origin")
	if origin == "" {
		return
	}
	a.ignoredCookie = a.untrustedPageAdvice("cookie")
	if a.OnUntrustedPage != nil {
		a.OnUntrustedPage(origin)
	}
}

// untrustedPageAdvice explains why a credential that the browser has added does not count.
func (a *Attempt) untrustedPageAdvice(credential string) string {
	origin := a.headers().Get("Origin")
	if origin == weborigin.Null {
		return fmt.Sprintf("the %s does not count for a file or a sandboxed frame: serve the page over HTTP", credential)
	}
	if a.Connection.TLS == nil && origin == "http://"+a.headers().Get("Host") {
		return fmt.Sprintf("the %s does not count for a page without TLS, since the request may have used TLS: "+
			"if the site has none, add %.200q to allowedOrigins", credential, origin)
	}
	return fmt.Sprintf("the %s does not count for a page of another origin: add %.200q to allowedOrigins", credential, origin)
}
