package operations_test

import (
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The log names the clients that the router refused or disconnected, and the reason, without a more verbose log level.
func TestLogNamesClientsThatAreEnded(t *testing.T) {
	t.Parallel()
	var log suite.Logbook
	dev := suite.Start(t, 1, func(c *router.DevConfig) {
		c.Logger = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))
	})
	refused := suite.Dial(t, dev.Routers[0], wamp.JSON)
	if err := refused.Send(&wamp.Message{Type: wamp.Hello, URI: "realm1", Dict: wamp.Dict{Format: wamp.JSON}}); err != nil {
		t.Fatal(err)
	}
	wamptest.Read(t, refused)
	if _, err := wamptest.TryJoin(t, suite.RawSocket(dev.Routers[0]), "nowhere", wamp.JSON); err == nil {
		t.Fatal("joined a realm that is not there")
	}
	rude := suite.Join(t, dev, 0)
	if err := rude.Send(&wamp.Message{Type: wamp.Welcome, ID: 1, Dict: wamp.Dict{Format: wamp.MessagePack}}); err != nil {
		t.Fatal(err)
	}
	rude.End()
	killed, killer := suite.Join(t, dev, 0), suite.Join(t, dev, 0)
	if _, err := killer.Call("wamp.session.kill", killed.ID); err != nil {
		t.Fatal(err)
	}
	d := &transport.Dialer{Header: http.Header{"Origin": {"https://evil.example"}}}
	if _, err := d.Dial(t.Context(), suite.WebSocket(dev.Routers[0]), wamp.JSON); err == nil {
		t.Fatal("a page of another site may connect")
	}
	for _, words := range [][]string{
		{"client refused", "peer=tcp:127.0.0.1:", "reason=wamp.error.no_such_role"},
		{"authentication failed", "peer=tcp:127.0.0.1:", "realm=nowhere", "reason=wamp.error.no_such_realm"},
		{"session ended by the router", "peer=tcp:127.0.0.1:", "authid=" + rude.Welcome["authid"].(string), "session=", "reason=wamp.error.protocol_violation"},
		{"session ended by the router", "authid=" + killed.Welcome["authid"].(string), "reason=wamp.close.killed"},
		{"connection refused", "peer=tcp:127.0.0.1:", "https://evil.example"},
	} {
		suite.Eventually(t, "a line with "+strings.Join(words, ", "), func() bool { return log.Has(words...) })
	}
}
