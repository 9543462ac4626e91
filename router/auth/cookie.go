package auth

import (
	"context"
	"fmt"
	"net/http"
	"strings"
)

// An authenticator can name the session cookie of a web application. A client that would otherwise be anonymous then
// logs in with the method ticket, and the cookie's value is its ticket. Browsers add cookies to the requests of any page,
// so the authenticator never sees the cookie of a request from a page that is not trusted.

// cookieMethods are the methods whose authenticators can admit a client by a cookie.
var cookieMethods = [...]string{Ticket, Anonymous}

// sessionCookie returns the authenticator whose session cookie the client has sent, and the cookie's value. It returns nil
// if there is no such cookie, or if the request comes from an untrusted page.
func (r *Realm) sessionCookie(a *Attempt) (*authenticator, string) {
	for _, method := range cookieMethods {
		by := r.authenticators[method]
		if by == nil {
			continue
		}
		if value := a.cookie(by.cookie); value != "" && a.acceptsCookie() {
			return by, value
		}
	}
	return nil, ""
}

// admitByCookie authenticates a client by passing the value of its session cookie to an authenticator.
func (r *Realm) admitByCookie(ctx context.Context, claimed *Attempt, by *authenticator, value string) (Identity, error) {
	a := *claimed
	a.AuthID = "" // the claimed name is unverified, and an authenticator may echo it
	a.byCookie = true
	if a.OnCookie != nil {
		a.OnCookie(value)
	}
	v, err := r.askAuthenticator(ctx, by, Ticket, &a, &value)
	switch {
	case err != nil:
		return Identity{}, err
	case !v.acceptsTicket(value):
		return Identity{}, denied()
	case v.authID == "":
		return Identity{}, failed(fmt.Errorf("%v: its answer for the cookie %s has no authid", by, by.cookie), "the authenticator's answer is invalid")
	}
	id, err := v.identity(&a, Ticket)
	if err != nil {
		return Identity{}, err
	}
	authID := id.AuthID
	fields := v.by.attributeFields
	id.verification.recheck = func(now *Realm) bool {
		for _, method := range cookieMethods {
			if current := now.authenticators[method]; current.stillAdmits(authID, fields) && current.cookie == by.cookie {
				return true
			}
		}
		return false
	}
	return id, nil
}

// headers returns the headers of the client's HTTP request, or nil. After a connection's first session, only some headers
// are still available.
func (a *Attempt) headers() http.Header {
	switch {
	case a.Connection == nil:
		return nil
	case a.Connection.Request == nil:
		return a.Connection.Header
	}
	return a.Connection.Request
}

// cookie returns the value of the named cookie, or "". If the name occurs several times, the last value wins, as in the
// http_cookies that authenticators receive.
func (a *Attempt) cookie(name string) string {
	if name == "" {
		return ""
	}
	found := (&http.Request{Header: a.headers()}).CookiesNamed(name)
	if len(found) == 0 {
		if a.OnInvalidCookie != nil && hasCookie(a.headers(), name) {
			a.OnInvalidCookie(name)
		}
		return ""
	}
	return found[len(found)-1].Value
}

// transportFor returns the transport details to pass to an authenticator. If the request comes from an untrusted page, it
// removes the authenticator's session cookie. It removes all cookies unless the allowed origins admit that page, because
// an authenticator may read a cookie that it has not declared.
func (a *Attempt) transportFor(by *authenticator) map[string]any {
	about := a.Transport()
	cookies, _ := about["http_cookies"].(map[string]any)
	headers, _ := about["http_headers_received"].(map[string]any)
	switch {
	case a.headers().Get("Cookie") == "" || a.trustsCookies():
	case a.isUnlistedPage():
		a.noteIgnoredCookie()
		clear(cookies)
		delete(headers, "cookie")
	case by.cookie != "":
		delete(cookies, by.cookie)
		delete(headers, "cookie")
		if others := withoutCookie(a.headers(), by.cookie); others != "" && headers != nil {
			headers["cookie"] = others
		}
	}
	return about
}

// hasCookie reports whether a request has a cookie, even one that package http skips because of its value.
func hasCookie(request http.Header, name string) bool {
	for pair := range strings.SplitSeq(strings.Join(request.Values("Cookie"), ";"), ";") {
		if key, _, _ := strings.Cut(pair, "="); strings.TrimSpace(key) == name {
			return true
		}
	}
	return false
}

// withoutCookie returns the header Cookie without the cookies of one name.
func withoutCookie(request http.Header, name string) string {
	var others []string
	for pair := range strings.SplitSeq(strings.Join(request.Values("Cookie"), ";"), ";") {
		if key, _, _ := strings.Cut(pair, "="); strings.TrimSpace(key) != name {
			others = append(others, strings.TrimSpace(pair))
		}
	}
	return strings.ToValidUTF8(strings.Join(others, "; "), "?")
}

// evadesCookieRules reports whether an authenticator that has moved the client to another realm may have relied on a session
// cookie that this other realm would not accept. asked is the authenticator's declaration in the realm that the client
// requested, and selected is its declaration in the other realm.
func (a *Attempt) evadesCookieRules(asked, selected *authenticator) bool {
	return asked.cookie != selected.cookie && (a.byCookie || a.cookie(selected.cookie) != "" && !a.trustsCookies())
}
