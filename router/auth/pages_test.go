package auth

import (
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
