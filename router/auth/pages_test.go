package auth

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/transport"
)

func TestCookieCountsOnlyForTheOwnAndTheListedOrigins(t *testing.T) {
	t.Parallel()
	r := withTokens(t)
	cookie := "session=" + sign(t, issuerKey, nil)
	for _, c := range []struct {
		origin, host, allowed, header string
		tls, counts                   bool
	}{
		{origin: "https://shop.example", host: "shop.example", counts: true},
		{origin: "https://shop.example", host: "SHOP.example:443", tls: true, counts: true},
		{origin: "http://shop.example:8080", host: "shop.example:8080", counts: true},
		{origin: "https://shop.example:8443", host: "shop.example"},
		{origin: "https://shop.example", host: "shop.example:8443", allowed: "*"},
		{origin: "http://shop.example", host: "shop.example", tls: true},
		{origin: "http://shop.example", host: "shop.example", header: "X-Forwarded-Proto: https, http"},
		{origin: "http://shop.example", host: "shop.example"},
		{origin: "http://shop.example", host: "shop.example", header: "X-Forwarded-Proto: http", counts: true},
		{origin: "http://shop.example", host: "shop.example", allowed: "http://shop.example", counts: true},
		{origin: "http://localhost:5173", host: "localhost:8080", counts: true},
		{origin: "http://[::1]:5173", host: "[::1]:8080", counts: true},
		{origin: "http://localhost:5173", host: "shop.example", allowed: "*"},
		{origin: "https://app.example", host: "shop.example", allowed: "https://app.example", counts: true},
		{origin: "https://app.example", host: "shop.example", allowed: "* https://app.example", counts: true},
		{origin: "file://", host: "shop.example", allowed: "file://", counts: true},
		{origin: "null", host: "shop.example", allowed: "null"},
		{host: "shop.example", counts: true},
		{host: "shop.example", header: "Sec-Fetch-Site: same-origin", counts: true},
		{host: "shop.example", header: "Sec-Fetch-Site: same-site"},
		{host: "shop.example", header: "Sec-Fetch-Site: cross-site"},
	} {
		a := new(scriptedClient).attempt("", respondWith(""))
		a.Origins = strings.Fields(c.allowed)
		a.Connection = &transport.Info{Request: http.Header{"Cookie": {cookie}, "Origin": {c.origin}, "Host": {c.host}}}
		if name, value, ok := strings.Cut(c.header, ": "); ok {
			a.Connection.Request.Set(name, value)
		}
		if c.tls {
			a.Connection.TLS = &tls.ConnectionState{}
		}
		_, err := r.Admit(t.Context(), a)
		if (err == nil) != c.counts {
			t.Errorf("%+v: Admit() returned the error %v", c, err)
		}
		if err != nil && c.origin != "" && !strings.Contains(err.Error(), "the cookie does not count") {
			t.Errorf("%+v: got error %v, want one that names the cookie", c, err)
		}
	}
}

func TestPageWithoutTLSIsAnonymousOnlyIfNoWebSiteCanHaveItsName(t *testing.T) {
	t.Parallel()
	static := realm("guest")
	dynamic := Compile(&v1alpha1.WampRealm{Spec: v1alpha1.WampRealmSpec{
		Realm:          "realm1",
		Roles:          []v1alpha1.Role{{Name: "guest"}},
		Authenticators: []v1alpha1.Authenticator{{Methods: []v1alpha1.AuthMethod{Anonymous}, Realm: "accounts", Procedure: "login"}},
	}})
	for _, c := range []struct {
		origin, allowed string
		admitted        bool
	}{
		{origin: "http://www.example.com:8080"},
		{origin: "http://www.example.com"},
		{origin: "http://www.example.com", allowed: "http://www.example.com", admitted: true},
		{origin: "http://www.example.com", allowed: "*", admitted: true},
		{origin: "https://www.example.com", admitted: true},
		{origin: "http://localhost:5173", admitted: true},
		{origin: "http://192.0.2.1:8080", admitted: true},
		{origin: "http://[2001:db8::1]:8080", admitted: true},
		{origin: "http://demo.shop.svc.cluster.local:8080", admitted: true},
		{admitted: true},
	} {
		for name, admit := range map[string]func(context.Context, *Attempt) (Identity, error){
			"session": static.Admit, "request": static.AdmitAnonymous, "authenticator": dynamic.Admit,
		} {
			a := new(scriptedClient).attempt("", respondWith(""), Anonymous)
			a.Caller = guestAuthenticator{}
			a.Origins = strings.Fields(c.allowed)
			a.Connection = &transport.Info{Request: http.Header{"Origin": {c.origin}}}
			_, err := admit(t.Context(), a)
			if c.admitted != (err == nil) || err != nil && !strings.Contains(err.Error(), `add "`+c.origin+`" to allowedOrigins`) {
				t.Errorf("%s, %+v: got error %v", name, c, err)
			}
		}
	}
}

type guestAuthenticator struct{}

func (guestAuthenticator) CallInternal(context.Context, string, string, []any, map[string]any) ([]any, map[string]any, error) {
	return []any{"guest"}, nil, nil
}

func TestPageThatCannotBeAnonymousMayUseItsCredentials(t *testing.T) {
	t.Parallel()
	r := withTokens(t, func(r *v1alpha1.WampRealm) { r.Spec.Anonymous = &v1alpha1.AnonymousAccess{Role: "guest"} })
	a := new(scriptedClient).attempt("", respondWith(sign(t, issuerKey, nil)), Anonymous, Ticket)
	a.Connection = &transport.Info{Request: http.Header{"Origin": {"http://www.example.com"}}}
	if id, err := r.Admit(t.Context(), a); err != nil || id.Method != Ticket {
		t.Errorf("Admit() = %s, want a log-in by ticket", describeAdmission(id, err))
	}
}

func TestCertificateDoesNotCountForAnUnlistedPage(t *testing.T) {
	t.Parallel()
	r := Compile(&v1alpha1.WampRealm{Spec: v1alpha1.WampRealmSpec{
		Roles:      []v1alpha1.Role{{Name: "user"}},
		Principals: []v1alpha1.Principal{{AuthID: "ann", Role: "user", Certificate: &v1alpha1.CertificateCredential{Names: []string{"ann"}}}},
	}})
	chain := []*x509.Certificate{{DNSNames: []string{"ann"}, NotAfter: time.Now().Add(time.Hour)}}
	for _, c := range []struct{ origin, allowed, want string }{
		{"", "", "ann as user"},
		{"https://shop.example", "", "ann as user"},
		{"https://shop.example:8443", "https://shop.example:8443", "ann as user"},
		{"https://shop.example:8443", "", `add "https://shop.example:8443" to allowedOrigins`},
	} {
		a := new(scriptedClient).attempt("", respondWith(""), Certificate)
		a.Origins = strings.Fields(c.allowed)
		a.Connection = &transport.Info{
			Request: http.Header{"Origin": {c.origin}, "Host": {"shop.example"}},
			TLS:     &tls.ConnectionState{PeerCertificates: chain, VerifiedChains: [][]*x509.Certificate{chain}},
		}
		if got := describeAdmission(r.Admit(t.Context(), a)); !strings.Contains(got, c.want) {
			t.Errorf("%+v: Admit() = %s", c, got)
		}
	}
}
