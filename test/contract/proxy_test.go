package contract

import (
	"encoding/base64"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproxy"
)

// startProxy starts a TCP proxy in front of a router.
func (f *fixture) startProxy(router int) *testproxy.Proxy {
	return testproxy.Start(f.t, f.replicas[router].Address)
}

// proxyUser is the user and password that the forward proxy accepts, as they appear in a URL.
const proxyUser = "ann:sesame%40home@"

// forwardProxy starts an HTTP proxy that needs a password, and returns its host and port. The proxy connects each target that matches
// the pattern to the first router. The targets' names do not resolve without the proxy.
func (f *fixture) forwardProxy(targets string) string {
	known := regexp.MustCompile(targets)
	server := httptest.NewServer(http.HandlerFunc(func(answer http.ResponseWriter, r *http.Request) {
		switch {
		case r.Header.Get("Proxy-Authorization") != "Basic "+base64.StdEncoding.EncodeToString([]byte("ann:sesame@home")):
			answer.WriteHeader(http.StatusProxyAuthRequired)
		case r.Method != http.MethodConnect || !known.MatchString(r.RequestURI):
			answer.WriteHeader(http.StatusForbidden)
		default:
			_ = testproxy.Tunnel(answer, f.replicas[0].Address) // the client reports a failure
		}
	}))
	f.t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

// expectNoPassword fails the test if the process has printed a password. Every password in these scenarios contains "sesame".
func (p *process) expectNoPassword() {
	p.t.Helper()
	if strings.Contains(p.output()+p.log(), "sesame") {
		p.t.Errorf("%s has printed the password", p.name)
	}
}

// A service works through the proxy in WAMP_PROXY, while HTTP_PROXY has no effect. A refusal names the proxy and its status.
func proxied(t *testing.T, f *fixture) {
	f.start(setup{})
	proxy := f.forwardProxy(`^contract\.invalid:80$`)
	router := addressEnv("ws://contract.invalid/ws")
	one := f.service("one", router, "WAMP_PROXY=http://"+proxyUser+proxy)
	if got := f.caller("HTTP_PROXY=http://"+proxy, "http_proxy=http://"+proxy, "NO_PROXY=", "no_proxy=").probe(charge); got.Instance != "one" {
		t.Errorf("the call was answered by %+v, want instance one", got)
	}
	one.stop()
	one.expectNoPassword()

	refused := f.launch("caller", "refused", router, "WAMP_PROXY=http://ann:old-sesame@"+proxy)
	refused.awaitLog("proxy " + regexp.QuoteMeta(proxy) + ".* 407")
	refused.stop()
	refused.expectNoPassword()
}

// Through a forward proxy, the router's certificate must still match the address or WAMP_SERVER_NAME.
func proxiedTLS(t *testing.T, f *fixture) {
	certificate, key := selfSigned(t, f)
	f.start(setup{tls: &v1alpha1.RouterTLS{CertFile: certificate, KeyFile: key}})
	proxy := "WAMP_PROXY=http://" + proxyUser + f.forwardProxy(`^(contract|other)\.invalid:443$`)
	trust := "WAMP_CA_FILE=" + certificate
	f.service("one", proxy, trust, addressEnv("wss://contract.invalid/ws"))
	f.caller(proxy, trust, addressEnv("wss://other.invalid/ws"), "WAMP_SERVER_NAME=contract.invalid").probe(charge)

	misled := f.launch("caller", "misled", proxy, trust, addressEnv("wss://other.invalid/ws"))
	misled.awaitLog("certificate")
	if len(misled.all("ready", "")) > 0 {
		t.Error("connected to a router with the certificate of another name")
	}
}

// A password in a setting is not printed, whether the program connects, loses its router or refuses the setting.
func passwords(t *testing.T, f *fixture) {
	f.start(setup{})
	host := f.replicas[0].Address
	caller := f.caller(addressEnv("ws://ann:sesame@" + host + "/ws"))
	must.Succeed(t, f.routers[0].Kill())
	caller.awaitLog(`(?i)ann:xxxxx@.*(refused|connect call failed)`)
	caller.stop()
	caller.expectNoPassword()

	for _, setting := range []string{"WAMP_ADDRESS=ws://ann:sesame,#sesame@" + host, "WAMP_PROXY=ftp://ann:sesame@" + host} {
		name, _, _ := strings.Cut(setting, "=")
		p := f.launch("caller", name, setting)
		if code := p.exitCode(); code == 0 || !strings.Contains(p.log(), name) {
			t.Errorf("with %s the exit code is %d, want a failure whose log names the variable", setting, code)
		}
		p.expectNoPassword()
	}
}
