package e2e

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"fmt"
	"math/big"
	"net"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testcert"
)

const secureManifest = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: secure}
spec:
  replicas: 2
  partitionPolicy: AllSides
  listener: {tls: {secretName: certificate}}
---
`

// authority signs the certificates of a WampCluster.
type authority struct {
	*testcert.Certificate
	issued int64
}

func newAuthority() *authority {
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "e2e"}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	return &authority{Certificate: testcert.SelfSigned(template), issued: 1}
}

// secret issues a new certificate, and returns the manifest of its Secret and its serial number.
func (a *authority) secret(dnsName string) (manifest string, serial int64) {
	a.issued++
	template := &x509.Certificate{
		SerialNumber: big.NewInt(a.issued), Subject: pkix.Name{CommonName: dnsName}, DNSNames: []string{dnsName},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour),
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	certificate := a.Issue(template)
	encode := base64.StdEncoding.EncodeToString
	return fmt.Sprintf(`
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata: {name: certificate}
data: {tls.crt: %s, tls.key: %s}
---
`, encode(certificate.PEM()), encode(certificate.KeyPEM())), a.issued
}

// certificateRenewed replaces the certificate of the client listener while calls run over TLS.
func certificateRenewed(t *testing.T, ctx context.Context, h *harness) {
	h.Step("Another certificate, under load")
	s := &testCluster{harness: h, namespace: "wamp-secure", cluster: "secure"}
	s.resetNamespace(t, ctx)
	name := "secure." + s.namespace
	a := newAuthority()
	first, serial := a.secret(name)
	must.Succeed(t, s.Cluster.Apply(ctx, s.namespace, first+secureManifest+trafficManifest(s.cluster)))
	s.awaitHealthy(t, ctx, 2, time.Minute)
	config := &tls.Config{RootCAs: a.Pool(), ServerName: name, MinVersion: tls.VersionTLS13}
	shown := func(address string) int64 {
		t.Helper()
		var d net.Dialer
		conn, err := d.DialContext(ctx, "tcp", address)
		must.Succeed(t, err)
		defer func() { _ = conn.Close() }()
		secure := tls.Client(conn, config)
		must.Succeed(t, secure.HandshakeContext(ctx))
		return secure.ConnectionState().PeerCertificates[0].SerialNumber.Int64()
	}
	var addresses []string
	for _, p := range s.pods(t, ctx) {
		addresses = append(addresses, clientPort(p.Status.PodIP))
		if got := shown(clientPort(p.Status.PodIP)); got != serial {
			t.Errorf("%s shows the certificate %d, want %d", p.Name, got, serial)
		}
	}
	before := s.incarnations(t, ctx)
	calls := s.traffic(t, ctx, func(ctx context.Context, conn net.Conn) (net.Conn, error) {
		secure := tls.Client(conn, config)
		return secure, secure.HandshakeContext(ctx)
	})
	next, serial := a.secret(name)
	begin := time.Now()
	s.Command("kubectl apply -f certificate.yaml")
	must.Succeed(t, s.Cluster.Apply(ctx, s.namespace, next))
	s.eventually(t, ctx, 3*time.Minute, "the new certificate at every router", func() (bool, string) {
		for _, address := range addresses {
			if got := shown(address); got != serial {
				return false, fmt.Sprintf("%s shows the certificate %d", address, got)
			}
		}
		return true, ""
	})
	s.recordDuration(t, certificateTime, time.Since(begin))
	calls.end(t, ctx, certificateFailed)
	s.record(t, certificateRestarts, countRestarts(before, s.incarnations(t, ctx)))
	_, err := s.Cluster.Kubectl(ctx, "delete", "namespace", s.namespace, "--timeout=60s")
	must.Succeed(t, err)
}

// resetNamespace deletes the WampCluster's namespace and creates it again.
func (s *testCluster) resetNamespace(t *testing.T, ctx context.Context) {
	t.Helper()
	_, err := s.Cluster.Kubectl(ctx, "delete", "namespace", s.namespace, "--ignore-not-found", "--timeout=60s")
	must.Succeed(t, err)
	_, err = s.Cluster.Kubectl(ctx, "create", "namespace", s.namespace)
	must.Succeed(t, err)
}
