// Package testcert generates X.509 certificates for tests.
//
// The caller's template sets names, validity and usage. A template without a serial number gets a random one. Only an invalid
// template can cause an error, so the functions panic instead of returning it.
package testcert

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// Certificate is a certificate with its private key.
type Certificate struct {
	// Leaf is the parsed certificate. Leaf.Raw is its DER encoding.
	Leaf *x509.Certificate
	key  *ecdsa.PrivateKey
}

// SelfSigned returns a self-signed certificate with a new key.
func SelfSigned(template *x509.Certificate) *Certificate {
	key := newKey()
	issuer := &Certificate{Leaf: template, key: key}
	return issuer.sign(template, key)
}

// Issue returns a certificate with a new key, signed by c.
func (c *Certificate) Issue(template *x509.Certificate) *Certificate {
	return c.sign(template, newKey())
}

func newKey() *ecdsa.PrivateKey {
	return must.Value(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
}

func (c *Certificate) sign(template *x509.Certificate, key *ecdsa.PrivateKey) *Certificate {
	der := must.Value(x509.CreateCertificate(rand.Reader, template, c.Leaf, key.Public(), c.key))
	return &Certificate{Leaf: must.Value(x509.ParseCertificate(der)), key: key}
}

// PEM returns the certificate as the content of a file tls.crt.
func (c *Certificate) PEM() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Leaf.Raw})
}

// KeyPEM returns the private key as the content of a file tls.key.
func (c *Certificate) KeyPEM() []byte {
	der := must.Value(x509.MarshalPKCS8PrivateKey(c.key))
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
}

// TLS returns the certificate and its key for a tls.Config.
func (c *Certificate) TLS() tls.Certificate {
	return tls.Certificate{Certificate: [][]byte{c.Leaf.Raw}, PrivateKey: c.key, Leaf: c.Leaf}
}

// Pool returns a pool that trusts only this certificate.
func (c *Certificate) Pool() *x509.CertPool {
	pool := x509.NewCertPool()
	pool.AddCert(c.Leaf)
	return pool
}
