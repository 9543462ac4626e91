package link

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"
)

// A replica of another cluster, of another version, without the key or with a wrong name is
// refused, and told why.
func TestLinkRefused(t *testing.T) {
	const key = "0123456789abcdef"
	for name, test := range map[string]struct {
		change func(*Hello)
		key    string
		want   string
	}{
		"another cluster":                               {func(h *Hello) { h.Cluster = "other" }, key, `cluster "other"`},
		"later versions":                                {func(h *Hello) { h.Least, h.Most = 98, 99 }, key, "version 98 to 99"},
		"earlier version":                               {func(h *Hello) { h.Least, h.Most = 2, 0 }, key, "version 2 "},
		"another member":                                {func(h *Hello) { h.To = "b.2" }, key, `looks for router "b.2"`},
		"the wrong side dials":                          {func(h *Hello) { h.From = "c.1" }, key, "the first dials"},
		"relay request for an unlinked member":          {func(h *Hello) { h.Relay = "c.1" }, key, "no direct link with"},
		"move of a link that does not exist":            {func(h *Hello) { h.Move = true }, key, "does not exist"},
		"call connection before the control connection": {func(h *Hello) { h.Calls = true }, key, "control connection"},
		"another key":                                   {func(*Hello) {}, "fedcba9876543210", "key"},
	} {
		t.Run(name, func(t *testing.T) {
			server, err := NewKeyring([][]byte{[]byte(key)}, "test")
			if err != nil {
				t.Fatal(err)
			}
			client, err := NewKeyring([][]byte{[]byte(test.key)}, "test")
			if err != nil {
				t.Fatal(err)
			}
			ln, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			l := NewMesh(Hello{Least: leastTested, Most: mostTested, Cluster: "test", From: "b.1"}, ln, server.TLS(), tcp{}, slog.New(slog.DiscardHandler),
				func(*Link) { t.Error("the link was put to use") }, nil)
			defer l.Close()
			h := Hello{Least: leastTested, Most: mostTested, Cluster: "test", From: "a.1", To: "b.1", Link: 1}
			test.change(&h)
			s, err := dialStream(t.Context(), tcp{}, ln.Addr().String(), client.TLS(), paddedHello{Hello: h})
			if err == nil {
				s.close()
				t.Fatal("the hello was accepted, want an error")
			}
			if !strings.Contains(err.Error(), test.want) {
				t.Errorf("error = %v, want it to contain %q", err, test.want)
			}
		})
	}
}

// If a member repeats its hello before its connection for calls arrives, no connection is leaked.
func TestLinkIntroducedTwice(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := NewMesh(Hello{Least: leastTested, Most: mostTested, Cluster: "test", From: "b.1"}, ln, nil, tcp{}, slog.New(slog.DiscardHandler),
		func(*Link) { t.Error("the link was put to use") }, nil)
	defer l.Close()
	h := Hello{Least: leastTested, Most: mostTested, Cluster: "test", From: "a.1", To: "b.1", Link: 1}
	var streams [2]*stream
	for i := range streams {
		if streams[i], err = dialStream(t.Context(), tcp{}, ln.Addr().String(), nil, paddedHello{Hello: h}); err != nil {
			t.Fatal(err)
		}
		defer streams[i].close()
	}
	if err := streams[0].conn.SetReadDeadline(time.Now().Add(HandshakeWait / 2)); err != nil {
		t.Fatal(err)
	}
	if _, err := streams[0].in.next(); !errors.Is(err, io.EOF) {
		t.Errorf("reading the first connection: got %v, want EOF", err)
	}
}

// leastTested and mostTested are the range of protocol versions in these tests.
const leastTested, mostTested = 3, 4

// tcp dials real TCP connections.
type tcp struct{}

func (tcp) Dial(ctx context.Context, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}
