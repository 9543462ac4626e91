package keda

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"
	"sigs.k8s.io/controller-runtime/pkg/certwatcher"

	"github.com/wamp-operator/wamp-operator/controllers/keda/externalscaler"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testcert"
)

// writeCertificate writes tls.crt, tls.key and ca.crt, as a Secret of cert-manager has them.
func writeCertificate(t *testing.T, dir string) tls.Certificate {
	t.Helper()
	certificate := testcert.SelfSigned(&x509.Certificate{
		Subject: pkix.Name{CommonName: "test"}, DNSNames: []string{"localhost"}, IsCA: true, BasicConstraintsValid: true,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
	})
	for name, content := range map[string][]byte{"tls.crt": certificate.PEM(), "ca.crt": certificate.PEM(), "tls.key": certificate.KeyPEM()} {
		must.Succeed(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}
	return certificate.TLS()
}

// With a client CA, the scaler serves only clients that present a certificate from that CA.
func TestClientCertificates(t *testing.T) {
	own, other := t.TempDir(), t.TempDir()
	pair, stranger := writeCertificate(t, own), writeCertificate(t, other)
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &grpcRunnable{
		options: Options{Listener: ln, ClientCA: filepath.Join(own, "ca.crt")},
		server:  &Server{Log: logr.Discard(), stopping: make(chan struct{})},
	}
	if p.certificate, err = certwatcher.New(filepath.Join(own, "tls.crt"), filepath.Join(own, "tls.key")); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- p.Start(ctx) }()
	authorities, err := p.clientAuthorities()
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		certificates []tls.Certificate
		want         codes.Code
	}{
		"a trusted certificate":    {[]tls.Certificate{pair}, codes.InvalidArgument}, // the handshake succeeds, and the empty request is invalid
		"no certificate":           {nil, codes.Unavailable},
		"an untrusted certificate": {[]tls.Certificate{stranger}, codes.Unavailable},
	} {
		config := &tls.Config{RootCAs: authorities, ServerName: "localhost", Certificates: c.certificates}
		connection, err := grpc.NewClient(ln.Addr().String(), grpc.WithTransportCredentials(credentials.NewTLS(config)))
		if err != nil {
			t.Fatal(err)
		}
		_, err = externalscaler.NewExternalScalerClient(connection).IsActive(ctx, &externalscaler.ScaledObjectRef{})
		if status.Code(err) != c.want {
			t.Errorf("%s: error = %v, want %v", name, err, c.want)
		}
		_ = connection.Close()
	}
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
