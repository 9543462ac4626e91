package transport

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/logbuffer"
	"github.com/wamp-operator/wamp-operator/internal/testing/testcert"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

// reportedRefusals starts s, lets client use one connection, and returns what s has reported once it has refused that connection.
func reportedRefusals(t *testing.T, s *Server, client func(net.Conn)) string {
	t.Helper()
	var reported logbuffer.Buffer
	s.Handler = echo
	s.Refused = func(_ net.Addr, why string) { _, _ = io.WriteString(&reported, why+"\n") }
	nc := connect(t, startServer(t, s))
	client(nc)
	_ = nc.Close()
	testwait.Until(t, waitTimeout, "the refusal", func() bool { return s.Stats.Refused.Load() == 1 })
	return reported.String()
}

func TestClientsWithoutTLSAreReportedButProbesAreNot(t *testing.T) {
	const head = " HTTP/1.1\r\nHost: router\r\n\r\n"
	for name, c := range map[string]struct {
		bytes    string
		reported bool
	}{
		"WebSocket":         {upgradeRequest + "\r\n", true},
		"RawSocket":         {"\x7f\xf1\x00\x00", true},
		"long-poll":         {"POST /lp/open" + head, true},
		"HTTP API":          {"POST /shop/call" + head, true},
		"TCP health check":  {"", false},
		"HTTP health check": {"GET /healthz" + head, false},
		"scan for HTTP":     {"GET / HTTP/1.0\r\n\r\n", false},
		"scan for SSH":      {"SSH-2.0-scan\r\n", false},
		"scan for TLS":      {"\x16\x03\x01\x02\x00\x01", false},
		"other bytes":       {"\x7fELF\x02", false},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				cert, _ := certificate()
				s := &Server{TLS: tlsOf(cert), Config: longPoll(LongPollConfig{Path: "/lp"}), Requests: func(path string) RequestHandler {
					if path != "/shop/call" {
						return nil
					}
					return func(http.ResponseWriter, *Request) { t.Error("a request without TLS is served") }
				}}
				got := reportedRefusals(t, s, func(nc net.Conn) { _, _ = io.WriteString(nc, c.bytes) })
				if c.reported && got != errNoTLS.Error()+"\n" || !c.reported && got != "" {
					t.Errorf("reported %q, want a report = %t", got, c.reported)
				}
			})
		})
	}
}

func TestInvalidClientCertificateIsReported(t *testing.T) {
	authority := testcert.SelfSigned(&x509.Certificate{NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true})
	expired := authority.Issue(&x509.Certificate{Subject: pkix.Name{CommonName: "device\n7"}, NotAfter: time.Now().Add(-time.Hour)})
	for want, presented := range map[string][]tls.Certificate{
		`the TLS client certificate "CN=device\n7" is not valid: x509: certificate has expired`: {expired.TLS()},
		"": nil, // a health check presents no certificate
	} {
		cert, pool := certificate()
		s := &Server{TLS: tlsOf(cert)}
		s.TLS.ClientAuth = tls.RequireAndVerifyClientCert
		s.TLS.ClientCAs = authority.Pool()
		got := reportedRefusals(t, s, func(nc net.Conn) {
			_, _ = io.ReadAll(tls.Client(nc, &tls.Config{RootCAs: pool, ServerName: "127.0.0.1", Certificates: presented}))
		})
		if !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Errorf("reported %q, want %q", got, want)
		}
	}
}

func TestBrokenProxyHeaderIsReportedButAHealthCheckIsNot(t *testing.T) {
	for header, want := range map[string]string{
		"PROXY TCP4 nowhere 10.0.0.2 1 2\r\n": `the PROXY protocol header is broken: "nowhere" is not an address of TCP4` + "\n",
		"PROXY UNKNOWN\r\n":                   "",
		"":                                    "",
	} {
		s := &Server{Config: Config{Proxies: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}}}
		if got := reportedRefusals(t, s, func(nc net.Conn) { write(t, nc, header) }); got != want {
			t.Errorf("%q: reported %q, want %q", header, got, want)
		}
	}
}
