package dialing

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testcert"
)

// writeCertificate writes a new certificate with its key to a file.
func writeCertificate(t *testing.T, file string) *x509.Certificate {
	t.Helper()
	certificate := testcert.SelfSigned(&x509.Certificate{})
	must.Succeed(t, os.WriteFile(file, append(certificate.PEM(), certificate.KeyPEM()...), 0o600))
	return certificate.Leaf
}

func TestAuthoritiesFollowTheirFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "tls.pem")
	own := writeCertificate(t, file)
	first := writeCertificate(t, file)
	pool, err := Authorities(file)
	must.Succeed(t, err)
	cfg := &tls.Config{RootCAs: pool}
	trusts := func(when string, certificates ...*x509.Certificate) {
		t.Helper()
		want := x509.NewCertPool()
		for _, c := range certificates {
			want.AddCert(c)
		}
		if !CurrentTLS(cfg.Clone()).RootCAs.Equal(want) {
			t.Errorf("%s, the wrong certificates are trusted", when)
		}
	}
	trusts("at first", first)
	second := writeCertificate(t, file)
	trusts("after a renewal", second)
	pool.AddCert(own)
	trusts("when the program has added one", first, own, second)
	cfg.RootCAs = x509.NewCertPool()
	trusts("when the program has replaced the pool")
}

func TestLastValidFileStaysInUse(t *testing.T) {
	var log bytes.Buffer
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.NewTextHandler(&log, nil)))
	file := filepath.Join(t.TempDir(), "tls.pem")
	if _, err := Certificate(file, file); err == nil {
		t.Error("a missing file is accepted at the start")
	}
	writeCertificate(t, file)
	current, err := Certificate(file, file)
	must.Succeed(t, err)
	for outage := 1; outage <= 2; outage++ {
		want := writeCertificate(t, file)
		for range 3 {
			if !current().Leaf.Equal(want) {
				t.Error("the certificate is not the last valid one")
			}
			must.Succeed(t, os.Truncate(file, 10))
		}
		if lines := strings.Count(log.String(), "\n"); lines != outage {
			t.Errorf("want one log line for each of %d outages, got:\n%s", outage, &log)
		}
	}
}

func TestDeviceIsReadOnce(t *testing.T) {
	reads := 0
	current, err := RereadFiles(func() (int, error) {
		reads++
		return reads, nil
	}, os.DevNull)
	must.Succeed(t, err)
	if got := current(); got != 1 {
		t.Errorf("the device was read %d times, want once", got)
	}
}
