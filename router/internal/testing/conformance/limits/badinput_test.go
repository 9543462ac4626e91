package limits_test

import (
	"crypto/rand"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A protocol violation ends its connection with an ABORT that gives the reason. Other clients are not affected.
func TestMessagesOutOfOrder(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1)
	good := suite.Join(t, dev, 0)
	if _, err := good.Register(suite.URI, nil, func(m *wamptest.Message) { good.Yield(m, "still here") }); err != nil {
		t.Fatal(err)
	}
	hello := wamptest.Hello("realm1", wamp.MessagePack)
	call := func(id wamp.ID) *wamp.Message { return &wamp.Message{Type: wamp.Call, Request: id, URI: suite.URI} }
	for _, c := range []struct {
		name string
		send []*wamp.Message
		uri  string
		says string
	}{
		{"call before hello", []*wamp.Message{call(1)}, wamp.ErrProtocolViolation, "CALL before HELLO"},
		{"hello twice", []*wamp.Message{hello, hello}, wamp.ErrProtocolViolation, "HELLO in a session"},
		{"welcome from a client", []*wamp.Message{hello, {Type: wamp.Welcome, ID: 1}}, wamp.ErrProtocolViolation, "WELCOME is not a message"},
		{"error for a call", []*wamp.Message{hello, {Type: wamp.Error, Of: wamp.Call, Request: 1, URI: "com.x"}}, wamp.ErrProtocolViolation, "a client can only fail an INVOCATION"},
		{"unknown realm", []*wamp.Message{wamptest.Hello("nowhere", wamp.MessagePack)}, wamp.ErrNoSuchRealm, `"nowhere" is not served`},
		{"no roles", []*wamp.Message{{Type: wamp.Hello, URI: "realm1"}}, wamp.ErrNoSuchRole, "HELLO.Details.roles"},
		{"unsupported authentication method", []*wamp.Message{{Type: wamp.Hello, URI: "realm1", Dict: wamp.MustDict(wamp.MessagePack, map[string]any{
			"roles": map[string]any{"caller": map[string]any{}}, "authmethods": []any{"ticket"}})}}, wamp.ErrNoMatchingAuthMethod, "ticket"},
	} {
		t.Run(c.name, func(t *testing.T) {
			conn := suite.Dial(t, dev.Routers[0], wamp.MessagePack)
			for _, m := range c.send {
				if err := conn.Send(m); err != nil {
					t.Fatal(err)
				}
			}
			expectAbort(t, conn, c.uri, c.says)
			if got := suite.Who(t, good); got != "still here" {
				t.Errorf("the good client got %v, want %q", got, "still here")
			}
		})
	}
}

// expectAbort reads until ABORT and then the end of the connection.
func expectAbort(t *testing.T, conn transport.Conn, uri, says string) {
	t.Helper()
	m := wamptest.Read(t, conn)
	for m.Type == wamp.Welcome || m.Type == wamp.Result {
		m = wamptest.Read(t, conn)
	}
	message, _ := wamptest.Details(m)["message"].(string)
	if m.Type != wamp.Abort || m.URI != uri || !strings.Contains(message, says) {
		t.Errorf("got %v %s %q, want ABORT %s %q", m.Type, m.URI, message, uri, says)
	}
	stuck := time.AfterFunc(suite.Patience, conn.Abort)
	defer stuck.Stop()
	if _, err := conn.ReadMessage(); err == nil || !stuck.Stop() {
		t.Errorf("the connection stayed open after ABORT; read error: %v", err)
	}
}

func TestUndecodableMessages(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1)
	for _, f := range wamp.Formats {
		for name, frame := range map[string][]byte{
			"garbage":       []byte("\xc1\xff garbage"),
			"empty":         {},
			"not a message": map[wamp.Format][]byte{wamp.JSON: []byte(`[7]`), wamp.MessagePack: {0x91, 7}, wamp.CBOR: {0x81, 7}}[f],
		} {
			conn := suite.Dial(t, dev.Routers[0], f)
			if err := conn.SendEncoded(frame); err != nil {
				t.Fatal(err)
			}
			t.Run(f.String()+" "+name, func(t *testing.T) {
				expectAbort(t, conn, wamp.ErrProtocolViolation, "not a WAMP message in "+f.String())
			})
		}
	}
}

func TestOversizedFrame(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1, func(c *router.DevConfig) { c.Limits.MaxMessage = 64 << 10 })
	for name, address := range map[string]string{"rawsocket": suite.RawSocket(dev.Routers[0]), "websocket": suite.WebSocket(dev.Routers[0])} {
		t.Run(name, func(t *testing.T) {
			d := transport.Dialer{}
			conn, err := d.Dial(t.Context(), address, wamp.JSON)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { conn.Abort(); <-conn.Done() })
			_ = conn.Send(wamptest.Hello("realm1", wamp.JSON))
			if m := wamptest.Read(t, conn); m.Type != wamp.Welcome {
				t.Fatalf("HELLO got %v, want WELCOME", m.Type)
			}
			err = conn.SendEncoded(make([]byte, 100<<10))
			if name == "rawsocket" {
				if err == nil { // the client knows the router's size limit from the handshake
					t.Error("sending an oversized message succeeded, want the client to know the limit from the handshake")
				}
				return
			}
			expectAbort(t, conn, wamp.ErrProtocolViolation, "")
		})
	}
	t.Run("rawsocket that ignores the announced limit", func(t *testing.T) {
		nc, err := net.Dial("tcp", dev.Routers[0].Address())
		if err != nil {
			t.Fatal(err)
		}
		defer nc.Close()
		// Send the RawSocket handshake for JSON, and then the header of a frame of 16 MiB - 1 bytes.
		_, _ = nc.Write([]byte{0x7f, 0xf1, 0, 0, 0, 0xff, 0xff, 0xff})
		_ = nc.SetReadDeadline(time.Now().Add(suite.Patience))
		got, err := io.ReadAll(nc)
		if err != nil || !strings.Contains(string(got), wamp.ErrProtocolViolation) {
			t.Errorf("the router sent %q, %v, want protocol_violation", got, err)
		}
	})
}

func TestGarbageStreams(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1)
	good := suite.Join(t, dev, 0)
	if _, err := good.Register(suite.URI, nil, func(m *wamptest.Message) { good.Yield(m, "still here") }); err != nil {
		t.Fatal(err)
	}
	for i := range 50 {
		nc, err := net.Dial("tcp", dev.Routers[0].Address())
		if err != nil {
			t.Fatal(err)
		}
		garbage := make([]byte, 4096)
		_, _ = rand.Read(garbage)
		switch i % 4 {
		case 1: // Send garbage after a valid handshake.
			copy(garbage, []byte{0x7f, 0xf2, 0, 0})
		case 2:
			copy(garbage, "GET /ws HTTP/1.1\r\nHost: x\r\n")
		case 3: // Send pipelined requests for a path outside the root.
			copy(garbage, strings.Repeat("GET /../../outside HTTP/1.1\r\nHost: x\r\n\r\n", 90))
		}
		_, _ = nc.Write(garbage)
		_ = nc.(*net.TCPConn).CloseWrite()
		_ = nc.SetReadDeadline(time.Now().Add(suite.Patience))
		if _, err := io.Copy(io.Discard, nc); err != nil && strings.Contains(err.Error(), "timeout") {
			t.Errorf("the router keeps a connection of garbage: %v", err)
		}
		nc.Close()
		if got := suite.Who(t, good); got != "still here" {
			t.Errorf("the good client got %v, want %q", got, "still here")
		}
	}
}

func TestHandshakeTimeout(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1, func(c *router.DevConfig) { c.HandshakeTimeout = 50 * time.Millisecond })
	expectAbort(t, suite.Dial(t, dev.Routers[0], wamp.CBOR), wamp.ErrTimeout, "no HELLO within 50ms")
}

func TestGoodbye(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1)
	c := suite.Join(t, dev, 0)
	_ = c.Send(&wamp.Message{Type: wamp.Goodbye, URI: wamp.CloseNormal})
	if end := c.End(); end == nil || end.Type != wamp.Goodbye || end.URI != wamp.CloseGoodbyeAndOut {
		t.Errorf("the answer to GOODBYE: %+v, want GOODBYE with goodbye_and_out", end)
	}
	suite.Eventually(t, "the session gone", func() bool { return dev.Routers[0].State().Sessions == 0 })
}

func TestWelcomeAnnouncesWhatIsThere(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1)
	for _, f := range wamp.Formats {
		for _, address := range []string{suite.RawSocket(dev.Routers[0]), suite.WebSocket(dev.Routers[0])} {
			c := wamptest.Join(t, address, "realm1", f)
			roles, _ := c.Welcome["roles"].(map[string]any)
			dealer, _ := roles["dealer"].(map[string]any)
			features, _ := dealer["features"].(map[string]any)
			if features["shared_registration"] != true || features["sharded_registration"] != nil {
				t.Errorf("%s over %s: WELCOME details = %v, want shared_registration without sharded_registration", f, address, c.Welcome)
			}
			if c.Welcome["authrole"] != "anonymous" || c.Welcome["authmethod"] != "anonymous" || c.Welcome["authid"] == "" {
				t.Errorf("%s over %s: WELCOME details = %v, want an anonymous session with an authid", f, address, c.Welcome)
			}
		}
	}
}
