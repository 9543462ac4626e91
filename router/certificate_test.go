package router

import (
	"crypto/x509"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/logbuffer"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testcert"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/internal/timegrid"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// replaceKeyPair replaces the file at path with a certificate that expires at notAfter, and its key. The chain ends with an
// expired certificate that clients do not need.
func replaceKeyPair(t *testing.T, path string, notAfter time.Time) {
	t.Helper()
	leaf := testcert.SelfSigned(&x509.Certificate{NotAfter: notAfter})
	unused := testcert.SelfSigned(&x509.Certificate{NotAfter: time.Now().Add(-time.Hour)})
	must.Succeed(t, os.WriteFile(path+".new", slices.Concat(leaf.PEM(), unused.PEM(), leaf.KeyPEM()), 0o600))
	must.Succeed(t, os.Rename(path+".new", path))
}

func TestStatusNamesAnExpiredCertificateUntilItIsReplaced(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "tls.pem")
	replaceKeyPair(t, path, time.Date(2020, 1, 2, 3, 4, 5, 0, time.UTC))
	r, err := Start(Config{
		Configuration: &v1alpha1.RouterConfiguration{
			Listen: "127.0.0.1:0", Admin: v1alpha1.RouterAdmin{Listen: "127.0.0.1:0"},
			TLS: &v1alpha1.RouterTLS{CertFile: path, KeyFile: path},
		},
		Logger: slog.New(slog.DiscardHandler),
	})
	must.Succeed(t, err)
	defer r.Close()
	problems := func() []view.Problem {
		state := r.State()
		state.Ready = false // the router's view of other routers does not matter here
		return view.EvaluateRouter("one", nil, map[string]*v1alpha1.RouterReplicaState{"one": &state})
	}

	r.certificate.mu.Lock() // as during a read from a hanging volume
	found := problems()
	r.certificate.mu.Unlock()
	if len(found) != 1 || found[0].Summary != "one has an expired certificate" || !strings.Contains(found[0].Text, "2020-01-02T03:04:05Z") {
		t.Fatalf("problems = %+v, want the expired certificate with its time", found)
	}

	replaceKeyPair(t, path, time.Now().Add(time.Hour))
	testwait.Until(t, time.Minute, "a status without problems", func() bool { return len(problems()) == 0 })
}

func TestOnlyTheCertificateInTheFilesIsReportedAsExpired(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "tls.pem")
		first, second := time.Now().Add(time.Minute), time.Now().Add(2*time.Minute)
		replaceKeyPair(t, path, first)
		var log logbuffer.Buffer
		c := must.Value(newCertificate(path, path, slog.New(slog.NewTextHandler(&log, nil))))
		var changes atomic.Int32
		go c.watchExpiry(t.Context(), timegrid.New(), func() { changes.Add(1) })

		time.Sleep(time.Until(first) - time.Second)
		replaceKeyPair(t, path, second)
		time.Sleep(time.Until(first) + time.Millisecond)
		if at := c.expiredAt(); at != 0 || changes.Load() != 0 {
			t.Fatalf("after the replaced certificate expired: expiredAt() = %d with %d changes, want 0 and none", at, changes.Load())
		}

		time.Sleep(time.Until(second) + time.Minute)
		if at := c.expiredAt(); at != second.Unix() || changes.Load() != 1 || strings.Count(log.String(), "has expired") != 1 {
			t.Errorf("expiredAt() = %d with %d changes, want %d with one change and one log line:\n%s", at, changes.Load(), second.Unix(), log.String())
		}
	})
}

func TestExpiredCertificateIsReplacedAsSoonAsBothFilesAreNew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		certFile := filepath.Join(t.TempDir(), "tls.crt")
		keyFile := filepath.Join(t.TempDir(), "tls.key")
		replaceKeyPair(t, certFile, time.Now().Add(-time.Hour))
		must.Succeed(t, os.Link(certFile, keyFile))
		var log logbuffer.Buffer
		c := must.Value(newCertificate(certFile, keyFile, slog.New(slog.NewTextHandler(&log, nil))))
		go c.watchExpiry(t.Context(), timegrid.New(), func() {})
		synctest.Wait()

		replaceKeyPair(t, keyFile, time.Now().Add(time.Hour))
		time.Sleep(3 * expiryCheckInterval)
		synctest.Wait()
		must.Succeed(t, os.Remove(certFile))
		must.Succeed(t, os.Link(keyFile, certFile))
		time.Sleep(expiryCheckInterval)
		synctest.Wait()
		if at := c.expiredAt(); at != 0 || strings.Count(log.String(), "cannot use the new certificate") != 1 {
			t.Errorf("expiredAt() = %d, want 0 after one logged mismatch:\n%s", at, log.String())
		}
	})
}
