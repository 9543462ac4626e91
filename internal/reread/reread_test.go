package reread

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// writeCertificate writes a new certificate with its key to a file.
func writeCertificate(t *testing.T, file string) *x509.Certificate {
	t.Helper()
	public, private, err := ed25519.GenerateKey(nil)
	must(t, err)
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, public, private)
	must(t, err)
	key, err := x509.MarshalPKCS8PrivateKey(private)
	must(t, err)
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	text = append(text, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	must(t, os.WriteFile(file, text, 0o600))
	certificate, err := x509.ParseCertificate(der)
	must(t, err)
	return certificate
}

func TestAuthoritiesFollowTheirFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "tls.pem")
	own := writeCertificate(t, file)
	first := writeCertificate(t, file)
	pool, err := Authorities(file)
	must(t, err)
	cfg := &tls.Config{RootCAs: pool}
	trusts := func(when string, certificates ...*x509.Certificate) {
		t.Helper()
		want := x509.NewCertPool()
		for _, c := range certificates {
			want.AddCert(c)
		}
		if !Current(cfg.Clone()).RootCAs.Equal(want) {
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
	must(t, err)
	for outage := 1; outage <= 2; outage++ {
		want := writeCertificate(t, file)
		for range 3 {
			if !current().Leaf.Equal(want) {
				t.Error("the certificate is not the last valid one")
			}
			must(t, os.Truncate(file, 10))
		}
		if lines := strings.Count(log.String(), "\n"); lines != outage {
			t.Errorf("want one log line for each of %d outages, got:\n%s", outage, &log)
		}
	}
}

func TestDeviceIsReadOnce(t *testing.T) {
	reads := 0
	current, err := Files(func() (int, error) {
		reads++
		return reads, nil
	}, os.DevNull)
	must(t, err)
	if got := current(); got != 1 {
		t.Errorf("the device was read %d times, want once", got)
	}
}
