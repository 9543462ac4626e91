package auth

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestRefusalNamesTheSubjectThatAdmits(t *testing.T) {
	t.Parallel()
	leaf := &x509.Certificate{Subject: pkix.Name{CommonName: "till-7", Organization: []string{"Example, Inc."}}, NotAfter: time.Now().Add(time.Hour)}
	chain := []*x509.Certificate{leaf}
	connection := &transport.Info{TLS: &tls.ConnectionState{PeerCertificates: chain, VerifiedChains: [][]*x509.Certificate{chain}}}
	admit := func(subject string) error {
		r := realmWithPrincipals(t, func(r *v1alpha1.WampRealm) {
			r.Spec.Principals[0].Certificate = &v1alpha1.CertificateCredential{Subjects: []string{subject}}
		})
		_, err := r.Admit(t.Context(), &Attempt{Methods: []string{Certificate}, Connection: connection})
		return err
	}
	const quoted = `"CN=till-7,O=Example\\, Inc."` // the subject, quoted so that it can be pasted into YAML
	refusal, ok := errors.AsType[*Refusal](admit(`O=Example\, Inc.,CN=till-7`))
	if !ok || refusal.URI != wamp.ErrAuthenticationDenied || !refusal.Logged || !strings.HasSuffix(refusal.Message, quoted) {
		t.Errorf("the refusal is %#v, want a logged denial that ends with %s", refusal, quoted)
	}
	if err := admit(`CN=till-7,O=Example\, Inc.`); err != nil {
		t.Error(err)
	}
}

func TestRefusalOfATokenNamesItsCause(t *testing.T) {
	t.Parallel()
	r := withTokens(t)
	_, body, _ := strings.Cut(sign(t, issuerKey, nil), ".")
	withHeader := func(header string) string { return base64.RawURLEncoding.EncodeToString([]byte(header)) + "." + body }
	for token, want := range map[string]string{
		sign(t, issuerKey, map[string]any{"sub": 7}): "the claim sub of the token is not a text",
		withHeader(`{"alg":"HS256"}`):                "HS256",
		withHeader(`{"alg":"HS512","kid":"shared"}`): "HS512",
	} {
		got := describeAdmission(r.admitToken(t.Context(), &Attempt{}, r.tokens.issuerFor(token), token))
		if !strings.HasPrefix(got, wamp.ErrAuthenticationDenied) || !strings.Contains(got, want) {
			t.Errorf("got %q, want a denial with %q", got, want)
		}
	}
}
