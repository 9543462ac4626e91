package e2e

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// issuer is an OpenID Connect issuer with one key at a time.
type issuer struct {
	*httptest.Server
	authority string // the CA certificate of the server, in PEM
	key       atomic.Pointer[jose.JSONWebKey]
}

// startIssuer returns a running issuer, which the caller has to close.
func startIssuer(t *testing.T, ctx context.Context) *issuer {
	t.Helper()
	i := &issuer{}
	i.rotate(t)
	mux := http.NewServeMux()
	mux.HandleFunc("GET /.well-known/openid-configuration", func(w http.ResponseWriter, r *http.Request) {
		_ = json.NewEncoder(w).Encode(map[string]string{"issuer": "https://" + r.Host, "jwks_uri": "https://" + r.Host + "/keys"})
	})
	mux.HandleFunc("GET /keys", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{i.key.Load().Public()}})
	})
	i.Server, i.authority = tlsServerForPods(t, ctx, mux)
	return i
}

// tlsServerForPods starts a TLS server that pods can reach, and returns it with its CA certificate in PEM. The caller must
// close the server.
func tlsServerForPods(t *testing.T, ctx context.Context, handler http.Handler) (*httptest.Server, string) {
	t.Helper()
	ca := newAuthority()
	certificate := ca.Issue(&x509.Certificate{
		IPAddresses: []net.IP{net.ParseIP(hostAddress)}, NotBefore: ca.Leaf.NotBefore, NotAfter: ca.Leaf.NotAfter,
	})
	server := serverForPods(t, ctx, handler)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{certificate.TLS()}, MinVersion: tls.VersionTLS13}
	server.StartTLS()
	return server, string(ca.PEM())
}

func newKey(t *testing.T) *ecdsa.PrivateKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must.Succeed(t, err)
	return key
}

// rotate replaces the issuer's signing key with a new one.
func (i *issuer) rotate(t *testing.T) {
	t.Helper()
	i.key.Store(&jose.JSONWebKey{Key: newKey(t), KeyID: rand.Text(), Algorithm: string(jose.ES256), Use: "sig"})
}

// token returns a signed token for alice. Each function in changes modifies the claims before they are signed.
func (i *issuer) token(t *testing.T, changes ...func(*jwt.Claims)) string {
	t.Helper()
	claims := jwt.Claims{Issuer: i.URL, Subject: "alice", Audience: jwt.Audience{"routers"}, Expiry: jwt.NewNumericDate(time.Now().Add(time.Hour))}
	for _, change := range changes {
		change(&claims)
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: i.key.Load()}, nil)
	must.Succeed(t, err)
	token, err := jwt.Signed(signer).Claims(claims).Serialize()
	must.Succeed(t, err)
	return token
}
