package goclient_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/client/clienttest"
)

// startGateway starts a router behind a reverse proxy. It returns the proxy's host, and the headers of its requests.
func startGateway(t *testing.T) (string, <-chan http.Header) {
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: start(t, 1).Routers[0].Address()})
	seen := make(chan http.Header, 100)
	gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		seen <- r.Header.Clone()
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(gateway.Close)
	return gateway.Listener.Addr().String(), seen
}

func expectHeaders(t *testing.T, got, want http.Header) {
	t.Helper()
	for name, values := range want {
		if !slices.Equal(got[name], values) {
			t.Errorf("header %s = %q, want %q", name, got[name], values)
		}
	}
}

func TestHeadersPassAForwardProxyInTheTunnel(t *testing.T) {
	host, seen := startGateway(t)
	proxy := startProxy(t, host)
	t.Setenv("WAMP_ADDRESS", "ws://"+host+"/ws")
	t.Setenv("WAMP_PROXY", proxy.url())
	fetchToken := func(ctx context.Context) (string, error) { return "sesame", ctx.Err() }
	service := client.NewService(func(cfg *client.Config) {
		cfg.HeaderFunc = func(ctx context.Context) (http.Header, error) {
			token, err := fetchToken(ctx)
			return http.Header{"Authorization": {"Bearer " + token}}, err
		}
	})
	startService(t, service)
	expectHeaders(t, receive(t, seen), http.Header{"Authorization": {"Bearer sesame"}})
	if proxy.tunnels.Load() == 0 {
		t.Error("the proxy was not used")
	}
}

func TestHeadersAreCopied(t *testing.T) {
	t.Parallel()
	host, seen := startGateway(t)
	header := http.Header{"user-agent": {"till"}, "X-Shop": {"a", "b"}}
	service := client.NewService(func(cfg *client.Config) {
		cfg.Addresses = []string{"ws://" + host + "/ws"}
		cfg.Header = header
	})
	header["X-Shop"][0] = "changed"
	startService(t, service)
	expectHeaders(t, receive(t, seen), http.Header{"User-Agent": {"till"}, "X-Shop": {"a", "b"}})
}

func TestHeadersAreRequestedForEachConnection(t *testing.T) {
	t.Parallel()
	host, seen := startGateway(t)
	var wire breakableDialer
	errIssuer := errors.New("the issuer is down")
	failures := make(chan error, 1)
	requests := 0
	dial(t, client.Config{
		Addresses: []string{"ws://" + host + "/ws"}, NetDial: wire.dial, RedialAfter: time.Minute,
		Header: http.Header{"X-Shop": {"a"}, "X-Token": {"replaced"}},
		HeaderFunc: func(context.Context) (http.Header, error) {
			requests++
			if requests == 2 {
				return nil, errIssuer
			}
			return http.Header{"x-token": {fmt.Sprint(requests)}}, nil
		},
		OnError: func(err error) {
			if errors.Is(err, errIssuer) {
				failures <- err
			}
		},
	})
	expectHeaders(t, receive(t, seen), http.Header{"X-Shop": {"a"}, "X-Token": {"1"}})
	wire.cut()
	expectHeaders(t, receive(t, seen), http.Header{"X-Shop": {"a"}, "X-Token": {"3"}})
	if len(failures) != 1 {
		t.Error("OnError did not get the function's error")
	}
}

func TestHeadersThatCannotBeSentAreRefused(t *testing.T) {
	t.Parallel()
	expectRefusal := func(scheme, name, value, want string) {
		t.Helper()
		header := http.Header{name: {"first", value}}
		function := func(context.Context) (http.Header, error) { return header, nil }
		for _, cfg := range []client.Config{{Header: header}, {HeaderFunc: function}} {
			cfg.Addresses = []string{"ws://router.invalid/ws", scheme + "://router.invalid"}
			cfg.NetDial = func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("attempted") }
			_, err := client.Dial(t.Context(), cfg)
			text := fmt.Sprint(err)
			if !strings.Contains(text, want) || strings.Contains(text, "sesame") || strings.Contains(text, "attempted") {
				t.Errorf("Dial of %s with the header %q: got error %v, want %q without the secret and without a connection attempt", scheme, header, err, want)
			}
		}
	}
	for _, name := range []string{"Host", "upgrade", "CONNECTION", "Content-Length", "Transfer-Encoding", "Sec-WebSocket-Key", "sec-websocket-x"} {
		expectRefusal("ws", name, "sesame", name)
	}
	for _, name := range []string{"X-Token: sesame", "X-Token sesame", "X-Token\r\nsesame", "X-Tokené"} {
		expectRefusal("ws", name, "sesame", "X-Token")
	}
	expectRefusal("ws", "", "sesame", "empty name")
	for control := range ' ' {
		expectRefusal("ws", "X-Token", "sesame"+string(control), "X-Token")
	}
	expectRefusal("ws", "X-Token", "sesame\x7f", "X-Token")
	for _, scheme := range []string{"tcp", "tcps", "rs", "rss", "unix"} {
		expectRefusal(scheme, "X-Token", "sesame", "need a WebSocket address")
	}
}

func TestHeadersAreNotRequestedWithoutARouter(t *testing.T) {
	t.Parallel()
	clienttest.New(t, client.NewService(func(cfg *client.Config) {
		cfg.HeaderFunc = func(context.Context) (http.Header, error) {
			t.Error("the test client asked for headers")
			return nil, nil
		}
	}))
}
