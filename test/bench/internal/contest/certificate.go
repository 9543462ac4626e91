package contest

import (
	"crypto/x509"
	"net"
	"os"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testcert"
)

// writeCertificate writes a self-signed certificate for 127.0.0.1 and its key to one file. It returns
// the certificate in PEM.
func writeCertificate(path string) ([]byte, error) {
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}
	certificate := testcert.SelfSigned(template)
	both := append(certificate.KeyPEM(), certificate.PEM()...)
	return certificate.PEM(), os.WriteFile(path, both, 0o600)
}
