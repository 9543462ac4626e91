package router

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"log/slog"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testcert"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// writeCertificate writes a self-signed certificate for 127.0.0.1 and its key into dir. The returned pool trusts the certificate.
func writeCertificate(t *testing.T, dir string, serial int64) (certFile, keyFile string, pool *x509.CertPool) {
	t.Helper()
	template := &x509.Certificate{
		SerialNumber: big.NewInt(serial), NotAfter: time.Now().Add(time.Hour),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	}
	cert := testcert.SelfSigned(template)
	certFile, keyFile = filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key")
	must.Succeed(t, os.WriteFile(certFile, cert.PEM(), 0o600))
	must.Succeed(t, os.WriteFile(keyFile, cert.KeyPEM(), 0o600))
	return certFile, keyFile, cert.Pool()
}

func TestTLS(t *testing.T) {
	t.Parallel()
	certFile, keyFile, pool := writeCertificate(t, t.TempDir(), 1)
	docs, err := config.ParseDocuments("dev.yaml", openRealm)
	if err != nil {
		t.Fatal(err)
	}
	r, err := Start(Config{
		Configuration: &v1alpha1.RouterConfiguration{
			Listen: "127.0.0.1:0", Admin: v1alpha1.RouterAdmin{Listen: "127.0.0.1:0"},
			TLS: &v1alpha1.RouterTLS{CertFile: certFile, KeyFile: keyFile},
		},
		Documents: docs, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	response, err := http.Get("http://" + r.AdminAddress() + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	body, err := io.ReadAll(response.Body)
	_ = response.Body.Close()
	if err != nil {
		t.Fatal(err)
	}
	for _, metric := range []string{"wamp_router_certificate_last_reload_ok 1\n", "wamp_router_certificate_expiration_timestamp_seconds 1."} {
		if !strings.Contains(string(body), metric) {
			t.Errorf("/metrics lacks %s", metric)
		}
	}
	d := transport.Dialer{TLS: &tls.Config{RootCAs: pool}}
	for _, scheme := range []string{"wss://", "tcps://"} {
		conn, err := d.Dial(t.Context(), scheme+r.Address(), wamp.JSON)
		if err != nil {
			t.Fatalf("dialing %s: %v", scheme, err)
		}
		conn.Abort()
		<-conn.Done()
	}
}

// A renewed certificate is served without a restart. An invalid one is ignored.
func TestCertificateIsReadAgain(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	certFile, keyFile, _ := writeCertificate(t, dir, 1)
	c, err := newCertificate(certFile, keyFile, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	serial := func() int64 {
		t.Helper()
		c.lastCheck = time.Time{}
		pair, err := c.get(nil)
		if err != nil {
			t.Fatal(err)
		}
		return pair.Leaf.SerialNumber.Int64()
	}
	touch := func(at time.Time) {
		t.Helper()
		if err := os.Chtimes(certFile, at, at); err != nil {
			t.Fatal(err)
		}
	}
	writeCertificate(t, dir, 2)
	touch(time.Now().Add(time.Minute))
	if got := serial(); got != 2 {
		t.Errorf("serving certificate %d after 2 was written", got)
	}
	if err := os.WriteFile(certFile, []byte("broken"), 0o600); err != nil {
		t.Fatal(err)
	}
	touch(time.Now().Add(2 * time.Minute))
	if got := serial(); got != 2 {
		t.Errorf("serving certificate %d after a broken one was written, want 2", got)
	}
	if ends, ok := c.status(); ok || ends.Before(time.Now()) || ends.After(time.Now().Add(2*time.Hour)) {
		t.Errorf("status() after an invalid file: ok = %t, expiry %s, want false and the expiry of the certificate in use", ok, ends)
	}
	writeCertificate(t, dir, 3)
	touch(time.Now().Add(3 * time.Minute))
	if got := serial(); got != 3 {
		t.Errorf("serving certificate %d after 3 was written", got)
	}
	if _, ok := c.status(); !ok {
		t.Error("status() reports a failure after a valid certificate was loaded")
	}
}

func TestRestoredCertificateCountsAsValid(t *testing.T) {
	t.Parallel()
	certFile, keyFile, _ := writeCertificate(t, t.TempDir(), 1)
	c, err := newCertificate(certFile, keyFile, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	validAfterMove := func(from, to string) bool {
		if err := os.Rename(from, to); err != nil {
			t.Fatal(err)
		}
		c.lastCheck = time.Time{}
		_, ok := c.status()
		return ok
	}
	if validAfterMove(certFile, certFile+".old") {
		t.Error("a missing certificate counts as valid")
	}
	if !validAfterMove(certFile+".old", certFile) {
		t.Error("the restored certificate counts as invalid")
	}
}

// installCertificate moves a new certificate and its key into dir. The files always get the same modification time, as in
// reproducible builds.
func installCertificate(t *testing.T, dir string, serial int64) *x509.CertPool {
	t.Helper()
	certFile, keyFile, pool := writeCertificate(t, t.TempDir(), serial)
	for _, file := range []string{certFile, keyFile} {
		if err := os.Chtimes(file, time.Time{}, time.Unix(1, 0)); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(file, filepath.Join(dir, filepath.Base(file))); err != nil {
			t.Fatal(err)
		}
	}
	return pool
}

func TestCertificateWithTheSameModificationTimeIsLoaded(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	installCertificate(t, dir, 1)
	c, err := newCertificate(filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key"), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	installCertificate(t, dir, 2)
	c.lastCheck = time.Time{}
	served, _ := c.get(nil)
	if serial := served.Leaf.SerialNumber.Int64(); serial != 2 {
		t.Errorf("certificate %d is served, want 2", serial)
	}
}
