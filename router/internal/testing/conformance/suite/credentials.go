package suite

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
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
	DER []byte
	key *ecdsa.PrivateKey
}

func NewCertificate(t *testing.T, name string, by *Certificate) *Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: name},
		NotBefore: time.Now().Add(-time.Minute), NotAfter: time.Now().Add(time.Hour),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		IsCA:        by == nil, BasicConstraintsValid: true,
	}
	parent, signer := template, key
	if by != nil {
		parent, signer = by.Leaf(t), by.key
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, &key.PublicKey, signer)
	if err != nil {
		t.Fatal(err)
	}
	return &Certificate{DER: der, key: key}
}

func (c *Certificate) Leaf(t *testing.T) *x509.Certificate {
	t.Helper()
	leaf, err := x509.ParseCertificate(c.DER)
	if err != nil {
		t.Fatal(err)
	}
	return leaf
}

func (c *Certificate) Pair() tls.Certificate {
	return tls.Certificate{Certificate: [][]byte{c.DER}, PrivateKey: c.key}
}

func (c *Certificate) Write(t *testing.T, dir, name string) (certFile, keyFile string) {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(c.key)
	if err != nil {
		t.Fatal(err)
	}
	for suffix, block := range map[string]*pem.Block{
		".crt": {Type: "CERTIFICATE", Bytes: c.DER}, ".key": {Type: "PRIVATE KEY", Bytes: der},
	} {
		if err := os.WriteFile(filepath.Join(dir, name+suffix), pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return filepath.Join(dir, name+".crt"), filepath.Join(dir, name+".key")
}

// Trust appends the certificate to a CA bundle.
func (c *Certificate) Trust(t *testing.T, caFile string) {
	t.Helper()
	authorities, err := os.ReadFile(caFile)
	if err != nil {
		t.Fatal(err)
	}
	authorities = append(authorities, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.DER})...)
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
