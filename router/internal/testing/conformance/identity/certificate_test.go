package identity_test

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// runWithRequiredCertificates runs a test at a router that requires client certificates. issue returns one with a lifetime.
func runWithRequiredCertificates(t *testing.T, test func(t *testing.T, c *routertest.Cluster, issue func(time.Duration) *tls.Certificate)) {
	t.Helper()
	var authority *suite.Certificate
	folder := t.TempDir()
	configure := func(_ int, c *v1alpha1.RouterConfiguration) {
		authority = suite.NewCertificate("authority", nil)
		certFile, keyFile := authority.Write(t, folder, "authority")
		c.TLS = &v1alpha1.RouterTLS{CertFile: certFile, KeyFile: keyFile, ClientCAFile: certFile, ClientAuth: v1alpha1.ClientAuthRequire}
	}
	run(t, routertest.Config{Configure: configure}, func(t *testing.T, c *routertest.Cluster) {
		test(t, c, func(valid time.Duration) *tls.Certificate {
			issued := authority.Issue(&x509.Certificate{NotBefore: time.Now().Add(-time.Minute), NotAfter: time.Now().Add(valid)})
			return new(must.Value(tls.X509KeyPair(issued.PEM(), issued.KeyPEM())))
		})
	})
}

func TestCertificateEndsTheSessionsOfOtherMethods(t *testing.T) {
	const valid = time.Minute
	runWithRequiredCertificates(t, func(t *testing.T, c *routertest.Cluster, issue func(time.Duration) *tls.Certificate) {
		dialer := transport.Dialer{NetDial: c.NetDial, TLS: &tls.Config{InsecureSkipVerify: true, Certificates: []tls.Certificate{*issue(valid)}}}
		dial := func() transport.Conn {
			conn := must.Value(dialer.Dial(t.Context(), "wss://"+c.Address(0)+"/ws", wamp.JSON))
			t.Cleanup(conn.Abort)
			return conn
		}
		byTicket := must.Value(wamptest.LogIn(t, dial(), routertest.Realm, wamptest.WithTicket("ann", "ticket of ann")))
		byToken := must.Value(wamptest.LogIn(t, dial(), routertest.Realm, wamptest.WithTicket("", token(valid/2, nil))))
		must.Value(byToken.Call(wampext.RenewTokenProcedure, token(time.Hour, nil)))

		time.Sleep(valid - 3*time.Second)
		if !isOpen(byTicket) || !isOpen(byToken) {
			t.Fatal("a session has ended before the certificate")
		}
		late := dial()
		time.Sleep(4 * time.Second)
		for _, client := range []*wamptest.Client{byTicket, byToken} {
			if isOpen(client) {
				t.Errorf("the session of %v has outlived the certificate", client.Welcome["authid"])
			} else if end := client.End(); !strings.Contains(string(end.Dict.Raw), "the certificate has expired") {
				t.Errorf("the session has ended with %s %s, want the certificate as the cause", end.URI, end.Dict.Raw)
			}
		}
		wantDenied(t, errorOf(wamptest.LogIn(t, late, routertest.Realm, wamptest.WithTicket("ann", "ticket of ann"))), "certificate has expired")
	})
}

// An HTTP client keeps a busy connection for ever, and presents its new certificate only on a new one.
func TestRenewedCertificateFailsNoHTTPRequest(t *testing.T) {
	const valid = 5 * time.Minute
	runWithRequiredCertificates(t, func(t *testing.T, c *routertest.Cluster, issue func(time.Duration) *tls.Certificate) {
		var current atomic.Pointer[tls.Certificate]
		var handshakes atomic.Int32
		current.Store(issue(valid))
		present := func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			handshakes.Add(1)
			return current.Load(), nil
		}
		web := &http.Transport{DialContext: c.NetDial, TLSClientConfig: &tls.Config{InsecureSkipVerify: true, GetClientCertificate: present}}
		defer web.CloseIdleConnections()
		for end := time.Now().Add(2 * valid); time.Now().Before(end); time.Sleep(time.Minute) {
			address := "https://" + c.Address(0) + "/realm1/publish/open.news"
			request := must.Value(http.NewRequestWithContext(t.Context(), http.MethodPost, address, strings.NewReader("[]")))
			request.Header.Set("Content-Type", "application/json")
			response := must.Value(web.RoundTrip(request))
			body := must.Value(io.ReadAll(response.Body))
			_ = response.Body.Close()
			if response.StatusCode >= http.StatusBadRequest {
				t.Fatalf("the request got %s %s", response.Status, body)
			}
			current.Store(issue(time.Hour))
		}
		if got := handshakes.Load(); got != 2 {
			t.Errorf("the client has made %d handshakes, want one for each certificate", got)
		}
	})
}
