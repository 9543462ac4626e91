package httpapi

import (
	"context"
	"crypto/hmac"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/auth"
)

// Credentials identify the sender of a request.
type Credentials struct {
	// AuthID is the claimed name. It may be empty with a ticket.
	AuthID string
	// Method is auth.Ticket, auth.WampCRA for a signed request, or auth.Anonymous for one without
	// credentials, which may come over a connection with a certificate.
	Method string

	ticket string
	// proves checks a signed request, whose body is set before Check.
	proves proof
	body   []byte
}

// proof reports whether a request was made with a secret.
type proof func(secret, body []byte) bool

// Check authenticates the sender of a request by the rules of a realm.
func (c *Credentials) Check(ctx context.Context, rules *auth.Realm, a *auth.Attempt) (auth.Identity, error) {
	switch c.Method {
	case auth.Ticket:
		return rules.AdmitTicket(ctx, a, c.ticket)
	case auth.WampCRA:
		return rules.AdmitProof(c.AuthID, func(secret []byte) bool { return c.proves(secret, c.body) })
	}
	a.Methods = []string{auth.Anonymous}
	if tls := a.Connection.TLS; tls != nil && len(tls.PeerCertificates) > 0 {
		a.Methods = []string{auth.Certificate, auth.Anonymous}
	}
	return rules.AdmitAnonymous(ctx, a)
}

// maxClockSkew is how far the timestamp of a signed request may be off, as in Crossbar.io.
const maxClockSkew = 5 * time.Minute

// credentialsOf reads the credentials of a request, or returns why they are not well-formed.
func credentialsOf(r *http.Request) (c *Credentials, why string) {
	if r.URL.RawQuery != "" {
		query := r.URL.Query()
		if authID := query.Get(webhookParameter); authID != "" {
			return webhookOf(r, authID, time.Now())
		}
		if query.Has("key") || query.Has("signature") {
			return signatureOf(query, time.Now())
		}
	}
	header := r.Header.Get("Authorization")
	if header == "" {
		return &Credentials{Method: auth.Anonymous}, ""
	}
	c = &Credentials{Method: auth.Ticket}
	scheme, rest, _ := strings.Cut(header, " ")
	switch strings.ToLower(scheme) {
	case "bearer":
		c.ticket = strings.TrimSpace(rest)
	case "basic":
		var ok bool
		if c.AuthID, c.ticket, ok = r.BasicAuth(); !ok {
			return nil, "the header Authorization is malformed: after Basic it has authid:ticket in base64"
		}
	default:
		return nil, fmt.Sprintf("the scheme %.20q of the header Authorization is not supported: use Basic or Bearer", scheme)
	}
	if c.ticket == "" {
		return nil, "the header Authorization has no ticket"
	}
	return c, ""
}

// signatureParameters are the query parameters of a signed request.
var signatureParameters = []string{"key", "timestamp", "seq", "nonce", "signature"}

// signatureOf reads the query of a signed request, as Crossbar.io defines it.
func signatureOf(query url.Values, now time.Time) (c *Credentials, why string) {
	for _, name := range signatureParameters {
		if values := query[name]; len(values) != 1 || values[0] == "" {
			return nil, fmt.Sprintf("a signed request needs the query parameter %s, once", name)
		}
	}
	timestamp := query.Get("timestamp")
	at, err := time.Parse(time.RFC3339, timestamp)
	if err != nil {
		return nil, fmt.Sprintf("the timestamp %.40q is invalid: write UTC like 2011-10-14T16:59:51.123Z", timestamp)
	}
	if now.Sub(at).Abs() > maxClockSkew {
		return nil, fmt.Sprintf("the timestamp differs from the time of this router by more than %v", maxClockSkew)
	}
	for _, name := range []string{"seq", "nonce"} {
		if _, err := strconv.ParseInt(query.Get(name), 10, 64); err != nil {
			return nil, fmt.Sprintf("the query parameter %s is %.40q: write an integer", name, query.Get(name))
		}
	}
	key := query.Get("key")
	head := []byte(key + timestamp + query.Get("seq") + query.Get("nonce"))
	text := strings.TrimRight(strings.NewReplacer("+", "-", "/", "_").Replace(query.Get("signature")), "=")
	signature, err := base64.RawURLEncoding.DecodeString(text)
	return &Credentials{Method: auth.WampCRA, AuthID: key, proves: func(secret, body []byte) bool {
		return hmac.Equal(signature, sum(secret, head, body)) && err == nil
	}}, ""
}
