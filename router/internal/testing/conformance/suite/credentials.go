package suite

import (
	"bytes"
	"crypto/ed25519"
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testcert"
)

// Password is the password of the user alice in each authentication method that takes one.
const Password = "open sesame"

// AliceKey is the cryptosign key of the user alice. MalloryKey belongs to no user.
var (
	AliceKey   = ed25519.NewKeyFromSeed(bytes.Repeat([]byte{1}, 32))
	MalloryKey = ed25519.NewKeyFromSeed(bytes.Repeat([]byte{2}, 32))
)

// Certificate is an X.509 certificate with its private key. It is self-signed if NewCertificate gets no issuer.
type Certificate struct {
	*testcert.Certificate
}

// NewCertificate returns a certificate for 127.0.0.1 with the given common name. Without an issuer, it is a CA.
func NewCertificate(name string, issuer *Certificate) *Certificate {
	template := &x509.Certificate{
		Subject:               pkix.Name{CommonName: name},
		NotBefore:             time.Now().Add(-time.Minute),
		NotAfter:              time.Now().Add(time.Hour),
		IPAddresses:           []net.IP{net.IPv4(127, 0, 0, 1)},
		IsCA:                  issuer == nil,
		BasicConstraintsValid: true,
	}
	if issuer == nil {
		return &Certificate{testcert.SelfSigned(template)}
	}
	return &Certificate{issuer.Issue(template)}
}

// Write writes the certificate and its key to PEM files in dir, and returns their paths.
func (c *Certificate) Write(t *testing.T, dir, name string) (certFile, keyFile string) {
	t.Helper()
	certFile = filepath.Join(dir, name+".crt")
	keyFile = filepath.Join(dir, name+".key")
	must.Succeed(t, os.WriteFile(certFile, c.PEM(), 0o600))
	must.Succeed(t, os.WriteFile(keyFile, c.KeyPEM(), 0o600))
	return certFile, keyFile
}

// Trust appends the certificate to a CA bundle.
func (c *Certificate) Trust(t *testing.T, caFile string) {
	t.Helper()
	authorities, err := os.ReadFile(caFile)
	if err != nil {
		t.Fatal(err)
	}
	authorities = append(authorities, c.PEM()...)
	if err := os.WriteFile(caFile, authorities, 0o600); err != nil {
		t.Fatal(err)
	}
}

var LoginKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

func LoginToken(valid time.Duration) (string, error) {
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.EdDSA, Key: LoginKey}, nil)
	if err != nil {
		return "", err
	}
	return jwt.Signed(signer).Claims(map[string]any{
		"iss": "https://login.example.com", "aud": "wamp", "sub": "worker", "exp": float64(time.Now().Add(valid).UnixMilli()) / 1000,
	}).Serialize()
}
