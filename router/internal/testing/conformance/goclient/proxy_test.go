package goclient_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testproxy"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// forwardProxy opens tunnels to one address, for the user ann with the password "se/same".
type forwardProxy struct {
	host    string
	tunnels atomic.Int32
}

func startProxy(t *testing.T, target string) *forwardProxy {
	p := &forwardProxy{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Proxy-Authorization") != "Basic YW5uOnNlL3NhbWU=" {
			w.WriteHeader(http.StatusProxyAuthRequired)
			return
		}
		if r.Header.Get("Authorization") != "" {
			t.Error("the proxy got a header of the WebSocket handshake")
		}
		if r.Method != http.MethodConnect || r.Host != target {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		p.tunnels.Add(1)
		_ = testproxy.Tunnel(w, target) // the client reports a failure
	}))
	t.Cleanup(server.Close)
	p.host = server.Listener.Addr().String()
	return p
}

func (p *forwardProxy) url() string { return "http://ann:se%2Fsame@" + p.host }

func TestProxy(t *testing.T) {
	r := start(t, 1).Routers[0]
	t.Run("tunnels each transport", func(t *testing.T) {
		for _, address := range []string{web(r), raw(r)} {
			proxy := startProxy(t, r.Address())
			t.Setenv("WAMP_PROXY", proxy.url())
			t.Setenv("WAMP_ADDRESS", address)
			startService(t, client.NewService())
			if proxy.tunnels.Load() == 0 {
				t.Errorf("%s was dialed directly", address)
			}
		}
	})
	t.Run("checks the certificate in the tunnel", func(t *testing.T) {
		front := httptest.NewTLSServer(httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: r.Address()}))
		t.Cleanup(front.Close)
		host := front.Listener.Addr().String()
		proxy := startProxy(t, host)
		cfg := client.Config{Addresses: []string{"wss://" + host + "/ws"}, Proxy: proxy.url(), TLS: &tls.Config{RootCAs: x509.NewCertPool()}}
		if _, err := client.Dial(within(t), cfg); !errors.As(err, new(x509.UnknownAuthorityError)) {
			t.Errorf("Dial with an unknown certificate: got error %v, want UnknownAuthorityError", err)
		}
		cfg.TLS.RootCAs.AddCert(front.Certificate())
		dial(t, cfg)
		if n := proxy.tunnels.Load(); n < 2 {
			t.Errorf("the proxy opened %d tunnels, want at least 2", n)
		}
	})
	t.Run("names a refusal without the password", func(t *testing.T) {
		proxy := startProxy(t, r.Address())
		for setting, want := range map[string]string{
			"http://ann:secret@":                "proxy " + proxy.host + ": CONNECT " + r.Address() + ": 407",
			"http://ann:secret/1@":              "WAMP_PROXY",
			"socks5://ann:secret@":              "WAMP_PROXY",
			"ann:secret@":                       "WAMP_PROXY",
			"http://" + proxy.host + "#secret@": "WAMP_PROXY",
			"http://" + proxy.host + "/secret@": "WAMP_PROXY",
		} {
			_, err := client.Dial(within(t), client.Config{Addresses: []string{web(r)}, Proxy: setting + proxy.host})
			if text := fmt.Sprint(err); !strings.Contains(text, want) || strings.Contains(text, "secret") {
				t.Errorf("Dial with the proxy %s: got error %v, want %q without the password", setting, err, want)
			}
		}
	})
	t.Run("ignores a final line break", func(t *testing.T) {
		for _, end := range []string{"\n", "\r\n"} {
			proxy := startProxy(t, r.Address())
			dial(t, client.Config{Addresses: []string{web(r)}, Proxy: proxy.url() + end})
			if proxy.tunnels.Load() == 0 {
				t.Errorf("the proxy was not used with %q", end)
			}
		}
	})
	t.Run("yields to NetDial", func(t *testing.T) {
		proxy := startProxy(t, r.Address())
		dial(t, client.Config{Addresses: []string{web(r)}, Proxy: proxy.url(), NetDial: new(net.Dialer).DialContext})
		if proxy.tunnels.Load() > 0 {
			t.Error("the proxy was used although NetDial is set")
		}
	})
}
