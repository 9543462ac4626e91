package config

import (
	"net/netip"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/transport"
)

const header = "apiVersion: wamp-operator.io/v1alpha1\nkind: RouterConfiguration\n"

func TestLoadRouter(t *testing.T) {
	t.Setenv("POD_NAME", "wamp-0")
	t.Setenv("POD_IP", "10.1.2.3")
	dir := t.TempDir()
	cfg, err := LoadRouter(write(t, dir, "router.yaml", header+"documents: [docs, /etc/abs]\ndrainTimeout: 3s\ncluster:\n  name: default/wamp\n  keyFile: key\n"))
	if err != nil {
		t.Fatal(err)
	}
	if cfg.Listen != ":8080" || cfg.Admin.Listen != ":9090" || cfg.DrainTimeout.Duration != 3*time.Second {
		t.Errorf("configuration = %+v, want the default ports 8080 and 9090, and drainTimeout 3s", cfg)
	}
	if cfg.Cluster.Replica != "wamp-0" || cfg.Cluster.Advertise != "10.1.2.3" || cfg.Cluster.Links != ":7947" {
		t.Errorf("cluster = %+v, want the pod's name and IP, and the default link port 7947", cfg.Cluster)
	}
	if cfg.Documents[0] != filepath.Join(dir, "docs") || cfg.Documents[1] != "/etc/abs" {
		t.Errorf("documents = %v, want docs beside the configuration file, and /etc/abs", cfg.Documents)
	}
}

func TestRouterProblems(t *testing.T) {
	for _, c := range []struct{ content, want string }{
		{"", "the file is empty"},
		{"kind: Router\n", `r.yaml:1: kind: "Router" is not the configuration of a router: write kind: RouterConfiguration`},
		{header + "listen: 8080\n", `r.yaml:3: listen: "8080" is not an address: write ":8080"`},
		{header + "listen: \"8080\"\n", "r.yaml:3: listen: \"8080\" is not valid: missing port in address: write host:port or :port"},
		{header + "tls: {certFile: a}\n", "r.yaml:3: tls: \"\" is not valid: both certFile and keyFile"},
		{header + "drainTimeout: soon\n", "r.yaml:3: drainTimeout: \"soon\" cannot be read"},
		{header + "drainTimeout: 30\n", "r.yaml:3: drainTimeout: \"30\" cannot be read: write a duration with its unit, for example 30s"},
		{header + "cluster: {name: c, linkTimeout: 799ms}\n", "r.yaml:3: cluster.linkTimeout: \"799ms\" is not valid: write a duration between 800ms and 5s"},
		{header + "cluster: {name: c, linkTimeout: 6s}\n", "r.yaml:3: cluster.linkTimeout: \"6s\" is not valid: write a duration between 800ms and 5s"},
		{header + "drainDelay: -1s\n", "r.yaml:3: drainDelay: \"-1s\" is not valid: write how long to go on serving"},
		{header + "cluster:\n  advertise: here\n", "r.yaml:4: cluster.advertise: \"here\" is not valid"},
		{header + "cluster: {name: c, keyFile: k, advertise: 0.0.0.0}\n", `r.yaml:3: cluster.advertise: "0.0.0.0" is not valid`},
		{header + "cluster: {name: c, keyFile: k, advertise: '::'}\n", `r.yaml:3: cluster.advertise: "::" is not valid`},
		{header + "cluster: {name: c}\n", "r.yaml:3: cluster.keyFile: Required value: without a key, any host could join"},
		{header + "limits: {messageSize: 32Mi}\n", `r.yaml:3: limits.messageSize: "32Mi" is not valid: must be between 1Ki and 16Mi`},
		{header + "limits: {messageSize: big}\n", `r.yaml:3: limits.messageSize: "big" cannot be read`},
		{header + "limits:\n  connections: 5\n  callsInFlight: -1\n", `r.yaml:5: limits.callsInFlight: "-1" is not valid: must be between 0 (no limit) and 10000000`},
		{header + "limits: {outboundSoft: 2Mi, outboundHard: 1Mi}\n", `limits.outboundHard: "1Mi" is not valid: it must not be below outboundSoft, which is 2Mi`},
		{header + "limits: {outboundHard: 8Mi}\n", `limits.outboundHard: "8Mi" is not valid: it must not be below messageSize, which is 16Mi`},
		{header + "limits: {handshakeSize: 32Mi}\n", `limits.handshakeSize: "32Mi" is not valid: must be between 1Ki and 16Mi`},
		{header + "limits: {uriLength: 100}\n", `limits.uriLength: "100" is not valid: must be between 255 and 65535`},
		{header + "limits: {uriComponents: 0}\n", `limits.uriComponents: "0" is not valid: must be between 8 and 1024`},
		{header + "limits: {callMemory: 0}\n", `limits.callMemory: "0" is not valid: must be between 64Ki and 4Gi`},
		{header + "limits: {memory: '1e999999999'}\n", `limits.memory: "1e999999999" is out of range`},
		{header + "documents: [&a " + strings.Repeat("x", 1<<16) + strings.Repeat(", *a", 300) + "]\n", "write fewer aliases"},
		{header + "limits: {memory: 1Mi}\n", `limits.memory: "1Mi" is not valid: must be between 16Mi and 1Ti`},
		{header + "limits: {handshakeTimeout: 1h}\n", `limits.handshakeTimeout: "1h0m0s" is not valid: must be a time from 100ms to 5m, for example 10s`},
		{header + "limits: {keepAlive: 1ms}\n", `limits.keepAlive: "1ms" is not valid: must be a time from 1s to 1h`},
		{header + "limits: {messageBurst: 5}\n", "limits.messageBurst: \"5\" is not valid: without messagesPerSecond it limits nothing"},
		{header + "limits: {mesageSize: 1Ki}\n", "limits.mesageSize: unknown field; did you mean messageSize?"},
		{header + "tls: {certFile: a, keyFile: b, clientAuth: Require}\n", `tls.clientAuth: "Require" is not valid: clientCAFile is needed too`},
		{header + "tls: {certFile: a, keyFile: b, clientAuth: yes please}\n", `tls.clientAuth: "yes please" is not valid: write None, Request or Require`},
		{header + "unixSocket: {mode: \"0888\"}\n", `unixSocket.mode: "0888" is not valid: must be the mode of the file in octal`},
		{header + "unixSocket: {mode: \"0666\"}\n", `unixSocket.path: "" is not valid: must be the path`},
		{header + "proxyProtocol: {trustedSources: [10.0.0.0/8, lb]}\n", `proxyProtocol.trustedSources[1]: "lb" is not valid: must be a network or an address`},
		{header + "trustedProxies: [10.0.0.0/8, traefik]\n", `trustedProxies[1]: "traefik" is not valid: must be a network or an address`},
		{header + "proxyProtocol: {}\n", `proxyProtocol.trustedSources: "" is not valid: must list the networks`},
		{header + "webSocket: {allowedOrigins: [example.com]}\n", `webSocket.allowedOrigins[0]: "example.com" is not valid: not an origin: write scheme://host`},
		{header + "webSocket: {compression: {level: 12}}\n", `webSocket.compression.level: "12" is not valid: must be between 1 (fast) and 9 (small)`},
		{header + "longPoll: {path: poll}\n", `longPoll.path: "poll" is not valid: must be a path that begins with a slash`},
		{header + "longPoll: {pollTimeout: 1ms}\n", `longPoll.pollTimeout: "1ms" is not valid: must be a time from 1s to 5m`},
		{header + "adminn: {}\n", "r.yaml:3: adminn: unknown field; did you mean admin?"},
	} {
		_, err := LoadRouter(write(t, t.TempDir(), "r.yaml", c.content))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q:\ngot  %v\nwant %s", c.content, err, c.want)
		}
	}
}

// Errors name the file and the line, and never quote a key.
func TestSecretInPlaceOfItsFileIsNotShown(t *testing.T) {
	for setting, spec := range map[string]string{
		"admin.tokenFile": "admin: {tokenFile: hush}",
		"cluster.keyFile": "cluster: {name: c, keyFile: hush/hush==}",
		"tls.keyFile":     "tls: {certFile: tls.crt, keyFile: " + strings.Repeat("hush", 500) + "}",
	} {
		dir := t.TempDir()
		cfg, err := LoadRouter(write(t, dir, "router.yaml", header+spec+"\n"))
		if err != nil {
			t.Fatal(err)
		}
		err = CheckFiles(cfg)
		if err == nil || strings.Contains(err.Error(), "hush") || !strings.HasPrefix(err.Error(), setting+": the file below "+dir) {
			t.Errorf("%s: got error %.200v, want one with the setting and its folder, and without the value", setting, err)
		}
	}
}

func TestReadKeys(t *testing.T) {
	dir := t.TempDir()
	if keys, err := ReadKeys(write(t, dir, "key", "MDEyMzQ1Njc4OWFiY2RlZg==\n# the old one\nZmVkY2JhOTg3NjU0MzIxMA==\n")); err != nil || len(keys) != 2 || len(keys[0]) != 16 {
		t.Errorf("ReadKeys() = %q, %v, want two keys of 16 bytes", keys, err)
	}
	if _, err := ReadKeys(write(t, dir, "short", "\nMDEy")); err == nil || !strings.Contains(err.Error(), "short:2: the key has 3 bytes") || strings.Contains(err.Error(), "MDEy") {
		t.Errorf("ReadKeys() of a short key = %v, want an error with the line and without the key", err)
	}
	if _, err := ReadKeys(filepath.Join(dir, "missing")); err == nil || !strings.Contains(err.Error(), "cannot be read") {
		t.Errorf("ReadKeys() of a missing file = %v, want an error that it cannot be read", err)
	}
}

// An IPv4-mapped IPv6 network, as dual-stack programs print it, selects the same peers as the plain IPv4 network.
func TestMappedNetworksAreIPv4(t *testing.T) {
	for text, network := range map[string]string{
		"::ffff:192.0.2.7":     "192.0.2.7/32",
		"::ffff:192.0.2.7/128": "192.0.2.7/32",
		"::ffff:192.0.2.7/120": "192.0.2.0/24",
		"::ffff:0:0/96":        "0.0.0.0/0",
		"::ffff:0:0/95":        "::fffe:0:0/95",
	} {
		list := `["` + text + `"]`
		cfg, err := LoadRouter(write(t, t.TempDir(), "r.yaml", header+"trustedProxies: "+list+"\nproxyProtocol: {trustedSources: "+list+"}\n"))
		if err != nil {
			t.Fatal(err)
		}
		got := Transport(cfg)
		want := []netip.Prefix{netip.MustParsePrefix(network)}
		if !reflect.DeepEqual(got.TrustedProxies, want) || !reflect.DeepEqual(got.Proxies, want) {
			t.Errorf("%s is read as %v in trustedProxies and as %v in trustedSources, want %v", text, got.TrustedProxies, got.Proxies, want)
		}
	}
}

// The configuration's settings reach the transport's Config, and omitted settings get their defaults.
func TestTransportOfConfiguration(t *testing.T) {
	cfg, err := LoadRouter(write(t, t.TempDir(), "r.yaml", header+`
unixSocket: {path: router.sock}
proxyProtocol: {trustedSources: [10.1.2.3/8, "::1"]}
trustedProxies: [192.0.2.7]
webSocket:
  allowedOrigins: [https://app.example.com]
  compression: {}
longPoll: {path: /lp}
limits: {messageSize: 64Ki, connections: 7, keepAlive: 0s, messagesPerSecond: 100}
`))
	if err != nil {
		t.Fatal(err)
	}
	got := Transport(cfg)
	want := transport.Config{
		MaxMessage: 64 << 10, HandshakeSize: 64 << 10, SoftLimit: 1 << 20, HardLimit: 64 << 20, HandshakeTimeout: 10 * time.Second,
		WriteTimeout: 10 * time.Second, KeepAlive: -1, MaxConnections: 7, MessageRate: 100, MessageBurst: 100,
		Origins:     []string{"https://app.example.com"},
		Compression: &transport.Compression{Level: 1, MinSize: 256},
		LongPoll:    &transport.LongPollConfig{Path: "/lp", PollTimeout: 10 * time.Second, IdleTimeout: 30 * time.Second},
		Proxies:     []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("::1/128")},

		TrustedProxies: []netip.Prefix{netip.MustParsePrefix("192.0.2.7/32")},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	if !filepath.IsAbs(cfg.UnixSocket.Path) || cfg.UnixSocket.Mode != "0660" || *cfg.Limits.CallsInFlight == 0 {
		t.Errorf("unixSocket = %+v, limits = %+v, want an absolute path, mode 0660 and a default for callsInFlight", cfg.UnixSocket, cfg.Limits)
	}
	before := cfg.DeepCopy()
	if DefaultRouter(cfg); !reflect.DeepEqual(cfg, before) {
		t.Error("a second call of DefaultRouter changed the configuration")
	}
}

func TestEventLoop(t *testing.T) {
	for text, want := range map[string][2]bool{ // want says whether the event loop is used with 4 and with 5 processors
		"": {true, false}, "eventLoop: Auto": {true, false}, "eventLoop: Enabled": {true, true}, "eventLoop: Disabled": {false, false},
	} {
		cfg, err := LoadRouter(write(t, t.TempDir(), "router.yaml", header+text))
		if err != nil {
			t.Fatal(err)
		}
		if got := [2]bool{EventLoop(cfg.EventLoop, 4), EventLoop(cfg.EventLoop, 5)}; got != want {
			t.Errorf("%q: EventLoop() with 4 and 5 processors = %v, want %v", text, got, want)
		}
	}
	_, err := LoadRouter(write(t, t.TempDir(), "router.yaml", header+"eventLoop: always"))
	if err == nil || !strings.Contains(err.Error(), "write Auto, Enabled or Disabled") {
		t.Errorf("LoadRouter() with an unknown mode = %v, want an error that lists the valid modes", err)
	}
}
