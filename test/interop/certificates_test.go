package interop

import (
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"errors"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testcert"
)

// certificates holds the paths of the test CA, the routers' certificate and a client certificate.
var certificates struct {
	ca, server, serverKey, client, clientKey string
	clientFingerprint                        string
}

func writeCertificates(dir string) error {
	ca := testcert.SelfSigned(&x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "interop"}, NotBefore: time.Now().Add(-time.Minute), NotAfter: time.Now().Add(time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature,
	})
	server := ca.Issue(&x509.Certificate{
		SerialNumber: big.NewInt(2), Subject: pkix.Name{CommonName: "server"}, NotBefore: ca.Leaf.NotBefore, NotAfter: ca.Leaf.NotAfter,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	})
	client := ca.Issue(&x509.Certificate{
		SerialNumber: big.NewInt(3), Subject: pkix.Name{CommonName: "client"}, NotBefore: ca.Leaf.NotBefore, NotAfter: ca.Leaf.NotAfter,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})

	var errs []error
	write := func(name string, content []byte) string {
		path := filepath.Join(dir, name)
		errs = append(errs, os.WriteFile(path, content, 0o600))
		return path
	}
	certificates.ca = write("ca.crt", ca.PEM())
	certificates.server = write("server.crt", server.PEM())
	certificates.serverKey = write("server.key", server.KeyPEM())
	certificates.client = write("client.crt", client.PEM())
	certificates.clientKey = write("client.key", client.KeyPEM())
	fingerprint := sha256.Sum256(client.Leaf.Raw)
	certificates.clientFingerprint = hex.EncodeToString(fingerprint[:])
	return errors.Join(errs...)
}
