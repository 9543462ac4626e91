package outgoing

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testcert"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// fakeNetwork resolves names from a table, and directs every connection to one test server.
type fakeNetwork struct {
	*Client
	names  map[string]string // maps a host name to its IP addresses, separated by spaces
	dialed []string
}

func newFakeNetwork(t *testing.T, server *httptest.Server, names map[string]string) *fakeNetwork {
	n := &fakeNetwork{Client: NewClient("test", netip.MustParseAddr("10.96.0.1")), names: names}
	n.dialer.lookup = func(_ context.Context, _, host string) (all []netip.Addr, _ error) {
		for address := range strings.FieldsSeq(n.names[host]) {
			all = append(all, netip.MustParseAddr(address))
		}
		return all, nil
	}
	n.dialer.dial = func(_ context.Context, _, address string) (net.Conn, error) {
		n.dialed = append(n.dialed, address)
		return net.Dial("tcp", server.Listener.Addr().String())
	}
	n.allow("", "*.test")
	t.Cleanup(server.Close)
	t.Cleanup(n.Close)
	return n
}

func (n *fakeNetwork) allow(authority string, hosts ...string) {
	egress := &v1alpha1.Egress{CertificateAuthority: authority}
	for _, host := range hosts {
		egress.Allow = append(egress.Allow, v1alpha1.EgressRule{Host: host})
	}
	n.SetEgress(egress)
}

func (n *fakeNetwork) post(url string) *attempt {
	to := &target{timeout: time.Minute, header: http.Header{"X-Key": {"secret"}}, secret: []byte("key")}
	return n.send(context.Background(), to, &request{id: "1", method: http.MethodPost, url: url, body: []byte("{}")}, discardBody)
}

// redirect redirects as the query asks, and otherwise returns the headers of the request.
func redirect(w http.ResponseWriter, r *http.Request) {
	if status, err := strconv.Atoi(r.FormValue("status")); err == nil {
		w.Header().Set("Location", r.FormValue("to"))
		w.WriteHeader(status)
		return
	}
	for name, values := range r.Header {
		w.Header()["Got-"+name] = values
	}
}

func TestOnlyAllowedAddressesAreDialed(t *testing.T) {
	n := newFakeNetwork(t, httptest.NewServer(http.HandlerFunc(redirect)), map[string]string{
		"a.test": "127.0.0.1 192.0.2.1", "local.test": "::1", "link.test": "169.254.1.1", "api.test": "10.96.0.1", "b.example": "192.0.2.2",
	})
	for _, host := range []string{"local.test", "link.test", "api.test", "b.example", "169.254.1.1"} {
		for _, url := range []string{"http://" + host, "http://a.test/?status=307&to=http://" + host} {
			if a := n.post(url); !a.denied() || !strings.Contains(a.String(), host) {
				t.Errorf("%s: %v, want a denial that names the host", url, a)
			}
		}
	}
	n.allow("", "b.test")
	if a := n.post("http://a.test"); !a.denied() {
		t.Errorf("after the host was removed: %v, want a denial", a)
	}
	if got := slices.Compact(n.dialed); !slices.Equal(got, []string{"192.0.2.1:80"}) {
		t.Errorf("dialed %v, want only 192.0.2.1:80", got)
	}
}

func TestRedirects(t *testing.T) {
	n := newFakeNetwork(t, httptest.NewServer(http.HandlerFunc(redirect)), map[string]string{"a.test": "192.0.2.1", "A.test": "192.0.2.1", "b.test": "192.0.2.2"})
	for query, want := range map[string]struct {
		status  int
		secrets bool
	}{
		"status=308&to=/next":            {200, true},
		"status=307&to=http://a.test:80": {200, true},
		"status=307&to=http://A.test":    {200, true},
		"status=307&to=http://b.test":    {200, false},
		"status=307&to=http://a.test:81": {200, false},
		"status=302&to=/next":            {302, false}, // a 302 is not followed, because that would drop the request body
		"status=307&to=%23again":         {307, false},
	} {
		a := n.post("http://a.test/?" + query)
		got := func(name string) bool { return a.header.Get("Got-"+name) != "" }
		if a.status != want.status || got("X-Key") != want.secrets || got("Webhook-Signature") != want.secrets || got("Referer") {
			t.Errorf("%s: %v with %v, want %+v", query, a, a.header, want)
		}
	}
}

func TestTLSAndTheCertificateOfTheAPI(t *testing.T) {
	template := &x509.Certificate{DNSNames: []string{"node.test", v1alpha1.KubernetesAPIHost}, NotAfter: time.Now().Add(time.Hour)}
	cert := testcert.SelfSigned(template)
	server := httptest.NewUnstartedServer(http.HandlerFunc(redirect))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{cert.TLS()}}
	server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelInfo)
	server.StartTLS()
	n := newFakeNetwork(t, server, map[string]string{"node.test": "192.0.2.1"})
	if a := n.post("https://node.test/token"); a.sent || !strings.Contains(a.String(), "certificate") || strings.Contains(a.String(), "token") {
		t.Errorf("with an unknown authority: %v, want an unsent request and a certificate error without the URL's path", a)
	}
	authority := string(cert.PEM())
	n.allow(authority, "node.test", "192.0.2.0/24")
	if a := n.post("https://node.test"); a.sent || !a.denied() || !strings.Contains(a.String(), "Kubernetes API") {
		t.Errorf("without a rule for the API: %v, want a denial that names the Kubernetes API", a)
	}
	n.allow(authority, "node.test", "192.0.2.1")
	if a := n.post("https://node.test"); !a.succeeded() {
		t.Errorf("with a rule for the API's address: %v, want success", a)
	}
	if a := n.post("https://node.test/?status=307&to=http://node.test"); a.status != http.StatusTemporaryRedirect {
		t.Errorf("a redirect without TLS: %v, want status 307 without following it", a)
	}
}
