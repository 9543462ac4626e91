package dealer

import (
	"errors"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// Revoking a registration sends one UNREGISTERED. Open invocations finish, queued calls are handed back, and no new call is delivered.
func TestRevoke(t *testing.T) {
	p := newPair(t, map[string]any{"concurrency": 1})
	back := 0
	p.realm.back = func(*cluster.Delivery) { back++ }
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
	if err := p.callee.Deliver(delivery(&caller)); !errors.Is(err, cluster.ErrGone) {
		t.Errorf("Deliver() after the revocation = %v, want ErrGone", err)
	}
}
