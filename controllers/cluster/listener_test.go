package cluster

import (
	"crypto/x509"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/internal/testing/testcert"
)

// A certificate that routers cannot load or clients would reject is reported with a remedy. A valid one causes no report.
func TestCertificateTrouble(t *testing.T) {
	now := time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)
	day := 24 * time.Hour
	selfSigned := func(from, to time.Time) (crt, key []byte) {
		certificate := testcert.SelfSigned(&x509.Certificate{NotBefore: from, NotAfter: to, DNSNames: []string{"demo"}})
		return certificate.PEM(), certificate.KeyPEM()
	}
	crt, key := selfSigned(now.Add(-day), now.Add(day))
	old, oldKey := selfSigned(now.Add(-2*day), now.Add(-day))
	early, earlyKey := selfSigned(now.Add(day), now.Add(2*day))
	secret := func(crt, key []byte) *corev1.Secret {
		return &corev1.Secret{Data: map[string][]byte{corev1.TLSCertKey: crt, corev1.TLSPrivateKeyKey: key}}
	}
	for name, c := range map[string]struct {
		secret       *corev1.Secret
		reason, says string
	}{
		"a valid certificate":              {secret(crt, key), "", ""},
		"the Secret is missing":            {nil, conditions.ReasonCertificateMissing, "Secret apps/web not found: create it with tls.crt and tls.key"},
		"the key is missing":               {secret(crt, nil), conditions.ReasonCertificateMissing, "lacks tls.crt or tls.key"},
		"the certificate is not PEM":       {secret([]byte("junk"), key), conditions.ReasonCertificateInvalid, "failed to find any PEM data in certificate input): store a certificate and its key as PEM"},
		"the key does not match":           {secret(crt, oldKey), conditions.ReasonCertificateInvalid, "private key does not match public key"},
		"the certificate has expired":      {secret(old, oldKey), conditions.ReasonCertificateExpired, "expired at 2030-01-01T03:04:05Z, and clients reject it"},
		"the certificate is not valid yet": {secret(early, earlyKey), conditions.ReasonCertificateInvalid, "not valid before 2030-01-03T03:04:05Z"},
	} {
		got := certificateProblem(types.NamespacedName{Namespace: "apps", Name: "web"}, c.secret, false, now)
		if got == nil && c.reason != "" || got != nil && (got.Reason != c.reason || !strings.Contains(got.Message, c.says)) {
			t.Errorf("%s: certificateProblem = %+v, want %s: %s", name, got, c.reason, c.says)
		}
	}
	if got := certificateProblem(types.NamespacedName{Namespace: "apps", Name: "web"}, secret(old, oldKey), true, now); !strings.Contains(got.Message, "see the log of cert-manager") {
		t.Errorf("the problem of an expired certificate from cert-manager is %+v, want a reference to cert-manager's log", got)
	}
}
