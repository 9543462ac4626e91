package goclient_test

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const devicesRealm = routertest.OpenRealm + `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: devices}
spec:
  clusterRef: {name: test}
  realm: devices
  roles: [{name: device, permissions: [{uri: com., match: prefix, allow: [call]}]}]
  authenticators: [{methods: [anonymous, cryptosign], procedure: com.example.authenticate, realm: realm1}]
`

// returnExtra is an authenticator that gives each client its own authextra back.
func returnExtra(_ context.Context, call *client.Invocation) (any, error) {
	var details struct{ AuthExtra map[string]any }
	err := call.Decode(nil, nil, &details)
	return map[string]any{"role": "device", "authid": "oven", "extra": details.AuthExtra}, err
}

// helloConn copies each HELLO to the channel sent, so that the test can check fields that an authenticator does not see.
type helloConn struct {
	net.Conn
	sent chan<- string
}

func (c helloConn) Write(b []byte) (int, error) {
	if strings.Contains(string(b), "authextra") {
		c.sent <- string(b)
	}
	return c.Conn.Write(b)
}

func TestAuthExtra(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Documents: devicesRealm}, func(t *testing.T, c *routertest.Cluster) {
		register(t, dial(t, virtual(c, 0)), "com.example.authenticate", returnExtra)
		cfg := virtual(c, 0)
		sent := make(chan string, 10)
		cfg.Addresses = []string{"tcp://" + c.Address(0)}
		cfg.Serialization = wamp.JSON
		cfg.NetDial = func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := c.NetDial(ctx, network, address)
			return helloConn{conn, sent}, err
		}
		cfg.Realm = "devices"
		cfg.Instance = "one"
		key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
		cfg.Login = client.Cryptosign("oven", key)
		cfg.AuthExtra = map[string]any{
			"model":    struct{ Name string }{"T-1"},
			"instance": "two", "moves": false, "succeeds": 1, "repeats_calls": true, "pubkey": "none",
		}
		device := dial(t, cfg)
		hello := receive(t, sent)
		if !strings.Contains(hello, `"moves":true`) || strings.Contains(hello, "succeeds") || strings.Contains(hello, "repeats_calls") {
			t.Errorf("HELLO is %q, want moves, but neither succeeds nor repeats_calls", hello)
		}
		session := device.Session()
		if session != device.Session() || session.AuthID != "oven" || session.AuthRole != "device" {
			t.Errorf("the session is %+v, want a stable value with authid oven and role device", session)
		}
		want := map[string]any{
			"model":    map[string]any{"Name": "T-1"},
			"instance": "one", "pubkey": fmt.Sprintf("%x", key.Public()), "channel_binding": nil,
		}
		clear(session.AuthExtra())
		if got := session.AuthExtra(); !reflect.DeepEqual(got, want) {
			t.Errorf("AuthExtra() = %v, want %v", got, want)
		}
		if len(cfg.AuthExtra) != 6 {
			t.Errorf("the program's map was changed to %v", cfg.AuthExtra)
		}
		if got := (client.Session{}).AuthExtra(); got != nil {
			t.Errorf("AuthExtra() of the zero Session = %v, want nil", got)
		}

		cfg.AuthExtra = map[string]any{"model": make(chan int)}
		if _, err := client.Dial(t.Context(), cfg); !strings.Contains(fmt.Sprint(err), "Config.AuthExtra: kwargs.model") {
			t.Errorf("Dial with a value that cannot be encoded: got error %v, want one that names Config.AuthExtra: kwargs.model", err)
		}
	})
}

func TestDeviceBehindAProxy(t *testing.T) {
	documents := filepath.Join(t.TempDir(), "realms.yaml")
	if err := os.WriteFile(documents, []byte(devicesRealm), 0o600); err != nil {
		t.Fatal(err)
	}
	r := start(t, 1, documents).Routers[0]
	register(t, connect(t, r), "com.example.authenticate", returnExtra)
	proxy := startProxy(t, r.Address())
	proxyURL := proxy.url()
	t.Setenv("WAMP_ADDRESS", web(r))
	t.Setenv("WAMP_REALM", "devices")
	granted := make(chan map[string]any, 10)

	service := client.NewService(func(cfg *client.Config) {
		cfg.Proxy = proxyURL
		cfg.AuthExtra = map[string]any{"model": "T-1"}
		cfg.OnConnect = func(_ context.Context, s *client.Setup) { granted <- s.AuthExtra() }
	})

	startService(t, service)
	if extra := receive(t, granted); extra["model"] != "T-1" || proxy.tunnels.Load() == 0 {
		t.Errorf("got the authextra %v through %d tunnels, want model T-1 through the proxy", extra, proxy.tunnels.Load())
	}
}
