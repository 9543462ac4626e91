package transport

import (
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

func TestForwardedClient(t *testing.T) {
	cfg := Config{TrustedProxies: []netip.Prefix{netip.MustParsePrefix("192.0.2.0/28"), netip.MustParsePrefix("2001:db8:f::/64")}}
	const none = "<nil>"
	// Each entry is tested with every prefix that a client could have forged (lefts) and every chain of trusted proxies (rights). A
	// line feed separates header lines.
	lefts := []string{"", "198.51.100.1,", "198.51.100.1\n", "192.0.2.1, ", "unknown,,\", ", strings.Repeat("198.51.100.1, ", 1000)}
	rights := []string{"", ",192.0.2.1", "\n192.0.2.1:80 ,\t[2001:db8:f::1]:80\n::ffff:192.0.2.15", strings.Repeat(", 192.0.2.1", 1000)}
	for entry, want := range map[string]string{
		"203.0.113.9":             "203.0.113.9:0",
		"192.0.2.16":              "192.0.2.16:0",
		"203.0.113.9:4711":        "203.0.113.9:4711",
		"::ffff:203.0.113.9":      "203.0.113.9:0",
		"2001:db8::9":             "[2001:db8::9]:0",
		"[2001:db8::9]":           "[2001:db8::9]:0",
		"[2001:DB8::9]:4711":      "[2001:db8::9]:4711",
		"2001:db8::9%eth0":        "[2001:db8::9]:0",
		"2001:db8::9:50123":       "[2001:db8::9]:50123",
		"2001:db8:1:2:3:4:5:6:80": "[2001:db8:1:2:3:4:5:6]:80",
		"::ffff:203.0.113.9:4711": "203.0.113.9:4711",
		"2001:db8::9:4711":        "[2001:db8::9:4711]:0",
		"2001:db8::9:65536":       none,
		"":                        none,
		"unknown":                 none,
		"example.com:80":          none,
		"203.0.113.9:65536":       none,
		"203.0.113.09":            none,
		"203.0.113.0/24":          none,
		"[2001:db8::9":            none,
	} {
		for _, left := range lefts {
			for _, right := range rights {
				header := http.Header{forwardedFor: strings.Split(left+entry+right, "\n")}
				if got := fmt.Sprint(cfg.forwardedClient(header)); got != want {
					t.Errorf("%q between %.40q and %.40q: the client is %s, want %s", entry, left, right, got, want)
				}
			}
		}
	}
	for _, lines := range [][]string{nil, {"192.0.2.1"}, {"192.0.2.1, 192.0.2.2", "2001:db8:f::1"}} {
		if got := cfg.forwardedClient(http.Header{forwardedFor: lines}); got != nil {
			t.Errorf("%q: the client is %s, want none", lines, got)
		}
	}
}

// These are the raw HTTP requests that tests pass to the function ask.
const (
	askWebSocket = upgradeRequest + "Sec-WebSocket-Protocol: wamp.2.json\r\n\r\n"
	askLongPoll  = "POST /longpoll/open HTTP/1.1\r\nHost: a\r\nContent-Length: 30\r\n\r\n{\"protocols\": [\"wamp.2.json\"]}"
	askHTTP      = "GET /realm HTTP/1.1\r\nHost: a\r\n\r\n"
)

// ask sends a request with an X-Forwarded-For, unless client is empty, and checks the status of the answer.
func ask(t *testing.T, nc net.Conn, text, client string, status int) {
	t.Helper()
	if client != "" {
		text = strings.Replace(text, "\r\n", "\r\nX-Forwarded-For: "+client+"\r\n", 1)
	}
	answer, body := request(t, nc, text)
	defer answer.Body.Close()
	if answer.StatusCode != status {
		t.Fatalf("%.20q for %.40q: %s %s, want %d", text, client, answer.Status, body, status)
	}
}

// reportingServer returns a server that reports the Info of each session and HTTP request.
func reportingServer(cfg Config) (*Server, chan *Info) {
	infos := make(chan *Info, 100)
	cfg.LongPoll = &LongPollConfig{}
	return &Server{
		Config: cfg,
		Handler: func(c Conn) {
			infos <- c.Info()
			echo(c)
		},
		Requests: func(string) RequestHandler {
			return func(_ http.ResponseWriter, r *Request) { infos <- r.Info() }
		},
	}, infos
}

func TestForwardedAddressIsDecidedForEachRequest(t *testing.T) {
	other := []netip.Prefix{netip.MustParsePrefix("192.0.2.0/28")}
	const proxyHeader = "PROXY TCP4 192.0.2.7 192.0.2.1 4660 8080\r\n"
	for name, test := range map[string]struct {
		cfg      Config
		believed bool
	}{
		"trusted proxy":                          {Config{TrustedProxies: loopback}, true},
		"untrusted proxy":                        {Config{TrustedProxies: other}, false},
		"no trusted proxies":                     {Config{}, false},
		"trusted proxy behind a load balancer":   {Config{Proxies: loopback, TrustedProxies: other}, true},
		"untrusted proxy behind a load balancer": {Config{Proxies: loopback, TrustedProxies: loopback}, false},
	} {
		t.Run(name, func(t *testing.T) {
			s, infos := reportingServer(test.cfg)
			nc := connect(t, startServer(t, s))
			peer := nc.LocalAddr().String()
			if test.cfg.Proxies != nil {
				write(t, nc, proxyHeader)
				peer = "192.0.2.7:4660"
			}
			for i, step := range []struct {
				text, header, client string
				status               int
			}{
				{askHTTP, "203.0.113.1", "203.0.113.1:0", http.StatusOK},
				{askHTTP, "", "", http.StatusOK},
				{askLongPoll, "203.0.113.9\r\nx-forwarded-for: 203.0.113.2:80", "203.0.113.2:80", http.StatusOK},
				{askLongPoll, "203.0.113.9, unknown", "", http.StatusOK},
				{askWebSocket, strings.Repeat("203.0.113.9, ", 1000) + "2001:db8::3", "[2001:db8::3]:0", http.StatusSwitchingProtocols},
			} {
				ask(t, nc, step.text, step.header, step.status)
				want := peer + " through <nil>"
				if test.believed && step.client != "" {
					want = step.client + " through " + peer
				}
				info := mustReceive(t, infos)
				if got := fmt.Sprint(info.Peer, " through ", info.Proxy); got != want {
					t.Errorf("request %d is from %s, want %s", i, got, want)
				}
			}
		})
	}
}

func TestLimitPerForwardedAddress(t *testing.T) {
	s, _ := reportingServer(Config{TrustedProxies: loopback, MaxPerAddress: 2})
	address := startServer(t, s)
	counted := func(want string) {
		t.Helper()
		testwait.Poll(t, waitTimeout, time.Millisecond, "the connections per address to be "+want, func() bool {
			s.mu.Lock()
			defer s.mu.Unlock()
			return fmt.Sprint(s.addresses) == want
		})
	}
	const client = "203.0.113.1"
	for range 3 { // idle connections that the proxy keeps open must not count for the client
		ask(t, connect(t, address), askHTTP, client, http.StatusOK)
	}
	counted("map[]")
	ask(t, connect(t, address), askLongPoll, client, http.StatusOK)
	ask(t, connect(t, address), strings.Replace(askWebSocket, "Version: 13", "Version: 12", 1), client, http.StatusUpgradeRequired)
	counted("map[203.0.113.1/32:1]")
	webSocket := connect(t, address)
	ask(t, webSocket, askWebSocket, client, http.StatusSwitchingProtocols)

	reused := connect(t, address)
	for _, text := range []string{askHTTP, askLongPoll, askWebSocket} {
		ask(t, reused, text, client, http.StatusServiceUnavailable)
		ask(t, reused, askHTTP, "203.0.113.2", http.StatusOK)
	}
	if n := s.Stats.RefusedAddress.Load(); n != 3 {
		t.Errorf("%d refusals are counted, want 3", n)
	}
	counted("map[203.0.113.1/32:2]")
	_ = webSocket.Close()
	counted("map[203.0.113.1/32:1]")
	ask(t, reused, askWebSocket, client, http.StatusSwitchingProtocols)
}

func TestConnectionsThatNameNoClientCountForTheProxy(t *testing.T) {
	cert, pool := certificate()
	for _, secure := range []*tls.Config{nil, tlsOf(cert)} {
		address := startServer(t, &Server{Handler: echo, TLS: secure, Config: Config{TrustedProxies: loopback, MaxPerAddress: 2}})
		open := func() net.Conn {
			if secure == nil {
				return connect(t, address)
			}
			return tls.Client(connect(t, address), &tls.Config{RootCAs: pool, ServerName: "127.0.0.1"})
		}
		ask(t, open(), askWebSocket, "", http.StatusSwitchingProtocols)
		for _, answer := range []string{"\x7f\xf1\x00\x00", "\x7f\x40\x00\x00"} {
			rawSocket := open()
			write(t, rawSocket, "\x7f\xf1\x00\x00")
			expect(t, rawSocket, answer)
		}
		ask(t, open(), askWebSocket, "", http.StatusServiceUnavailable)
		ask(t, open(), askWebSocket, "203.0.113.1", http.StatusSwitchingProtocols)
	}
}
