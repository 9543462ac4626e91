package operations_test

import (
	"encoding/json"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// After GOODBYE a client may open another session on the same connection. The new session inherits nothing from the previous one.
func TestSessionsOneAfterTheOther(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		conn := suite.Dial(t, dev.Routers[0], wamp.MessagePack)
		seen := map[wamp.ID]bool{}
		for range 3 {
			m := suite.Request(t, conn, wamptest.Hello("realm1", wamp.MessagePack))
			if m.Type != wamp.Welcome || seen[m.ID] {
				t.Fatalf("HELLO got %v %d %v, want WELCOME with a new session ID", m.Type, m.ID, m.URI)
			}
			seen[m.ID] = true
			if m := suite.Request(t, conn, &wamp.Message{Type: wamp.Register, Request: 1, URI: suite.URI}); m.Type != wamp.Registered {
				t.Fatalf("registering the previous session's procedure got %v %v, want REGISTERED", m.Type, m.URI)
			}
			if m := suite.Request(t, conn, &wamp.Message{Type: wamp.Goodbye, URI: wamp.CloseRealm}); m.Type != wamp.Goodbye {
				t.Fatalf("GOODBYE got %v, want GOODBYE", m.Type)
			}
		}
	})
}

// A RawSocket client whose size limit is too small for WELCOME gets an ABORT with payload_size_exceeded.
func TestWelcomeLargerThanTheClientTakes(t *testing.T) {
	t.Parallel()
	realm := strings.Repeat("x", 250)
	dev := suite.Start(t, 1, suite.WithDocument(t, strings.ReplaceAll(suite.OpenButForKill, "realm: realm1", "realm: "+realm)))
	nc, err := net.Dial("tcp", dev.Routers[0].Address())
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	_ = nc.SetDeadline(time.Now().Add(suite.Patience))
	hello := strings.Replace(helloInJSON, "realm1", realm, 1)
	_, _ = io.WriteString(nc, "\x7f\x11\x00\x00"+suite.RawHead(len(hello))+hello)
	got, err := io.ReadAll(nc)
	if err != nil || len(got) < 8 || len(got) > 8+1024 {
		t.Fatalf("read %d bytes with error %v, want one message of at most 1024 bytes", len(got), err)
	}
	var m []any
	if err := json.Unmarshal(got[8:], &m); err != nil || m[0] != 3.0 || m[2] != wamp.ErrPayloadSizeExceeded {
		t.Errorf("the router sent %s, want ABORT with payload_size_exceeded", got[8:])
	}
}
