package dealer

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/logbuffer"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Revoking a registration sends one UNREGISTERED. Open invocations finish, queued calls are handed back, and no new call is delivered.
func TestRevoke(t *testing.T) {
	p := newPair(t, map[string]any{"concurrency": 1})
	back := 0
	p.realm.back = func(*calls.Delivery) { back++ }
	p.call(1, nil)
	p.call(2, nil)
	if p.callee.Revoke(id+1, "") {
		t.Error("Revoke() of an unknown registration = true, want false")
	}
	if !p.callee.Revoke(id, "com.example.reason") {
		t.Error("Revoke() = false, want true")
	}
	sent := p.callee.conn.Sent()
	if types(sent) != "INVOCATION UNREGISTERED" {
		t.Fatalf("sent %s, want INVOCATION UNREGISTERED", types(sent))
	}
	if details := wamptest.Details(sent[1]); sent[1].Request != 0 || details["registration"] != int64(id) || details["reason"] != "com.example.reason" {
		t.Errorf("UNREGISTERED has the request %d and the details %v, want 0, the registration and the reason", sent[1].Request, details)
	}
	if back != 1 {
		t.Errorf("%d queued calls were handed back, want 1", back)
	}
	p.yield(1)
	p.expect(t, "RESULT", "")
	var caller answers
	if err := p.callee.Deliver(delivery(&caller)); !errors.Is(err, calls.ErrGone) {
		t.Errorf("Deliver() after the revocation = %v, want ErrGone", err)
	}
}

func TestLostPermissionIsLoggedIfTheCalleeCannotBeNotified(t *testing.T) {
	for name, test := range map[string]struct {
		roles  map[string]any
		logged bool
	}{
		"the callee lacks registration_revocation": {roles: map[string]any{"callee": map[string]any{}}, logged: true},
		"the callee gets UNREGISTERED":             {roles: wamptest.Roles()},
	} {
		t.Run(name, func(t *testing.T) {
			var log logbuffer.Buffer
			d := New("realm1", newPair(t, nil).realm, nil, Limits{})
			d.SetLogger(slog.New(slog.NewTextHandler(&log, nil)))
			conn := wamptest.NewConn(wamp.MessagePack)
			callee := joinDealer(t, d, conn, conn, test.roles)
			callee.Register(&wamp.Message{Type: wamp.Register, Request: 1, URI: uri, Dict: wamp.MustDict(wamp.MessagePack, nil)})

			callee.revokeForbidden(id, wamp.Exact, uri)

			if logged := strings.Contains(log.String(), "procedure="+uri); logged != test.logged {
				t.Errorf("the log names the procedure: %v, want %v\n%s", logged, test.logged, log.String())
			}
		})
	}
}
