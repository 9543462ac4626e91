package router_test

import (
	"bytes"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// logbook is a log that can be read while it is written.
type logbook struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *logbook) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

// has reports whether some line has all words.
func (l *logbook) has(words ...string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for line := range strings.Lines(l.text.String()) {
		all := true
		for _, word := range words {
			all = all && strings.Contains(line, word)
		}
		if all {
			return true
		}
	}
	return false
}

// Who runs a router reads, without changing the level of the log, which clients it ended or refused, and why.
func TestLogNamesClientsThatAreEnded(t *testing.T) {
	t.Parallel()
	var log logbook
	dev := start(t, 1, func(c *router.DevConfig) {
		c.Logger = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))
	})
	refused := dial(t, dev.Routers[0], wamp.JSON)
	if err := refused.Send(&wamp.Message{Type: wamp.Hello, URI: "realm1", Dict: wamp.Dict{Format: wamp.JSON}}); err != nil {
		t.Fatal(err)
	}
	wamptest.Read(t, refused)
	if _, err := wamptest.TryJoin(t, rawsocket(dev.Routers[0]), "nowhere", wamp.JSON); err == nil {
		t.Fatal("joined a realm that is not there")
	}
	rude := join(t, dev, 0)
	if err := rude.Send(&wamp.Message{Type: wamp.Welcome, ID: 1, Dict: wamp.Dict{Format: wamp.MessagePack}}); err != nil {
		t.Fatal(err)
	}
	rude.End()
	killed, killer := join(t, dev, 0), join(t, dev, 0)
	if _, err := killer.Call("wamp.session.kill", killed.ID); err != nil {
		t.Fatal(err)
	}
	d := &transport.Dialer{Header: http.Header{"Origin": {"https://evil.example"}}}
	if _, err := d.Dial(t.Context(), websocket(dev.Routers[0]), wamp.JSON); err == nil {
		t.Fatal("a page of another site may connect")
	}
	for _, words := range [][]string{
		{"client refused", "peer=tcp:127.0.0.1:", "reason=wamp.error.no_such_role"},
		{"authentication failed", "peer=tcp:127.0.0.1:", "realm=nowhere", "reason=wamp.error.no_such_realm"},
		{"session ended by the router", "peer=tcp:127.0.0.1:", "authid=" + rude.Welcome["authid"].(string), "session=", "reason=wamp.error.protocol_violation"},
		{"session ended by the router", "authid=" + killed.Welcome["authid"].(string), "reason=wamp.close.killed"},
		{"connection refused", "peer=tcp:127.0.0.1:", "https://evil.example"},
	} {
		eventually(t, "a line with "+strings.Join(words, ", "), func() bool { return log.has(words...) })
	}
}
