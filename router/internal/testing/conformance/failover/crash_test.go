package failover_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// When the replica of the active callee is killed, the standby on another replica takes over. Every call gets an answer, and at most
// the call in flight fails.
func TestStandbyTakesOverWhenAReplicaIsKilled(t *testing.T) {
	t.Parallel()
	replicas := suite.Processes(t, 3)
	for i := range 2 {
		c := wamptest.Join(t, replicas[i].Address, "realm1", wamp.MessagePack)
		if _, err := c.Register(suite.URI, map[string]any{"invoke": "first"}, func(m *wamptest.Message) { c.Yield(m, suite.Name(i)) }); err != nil {
			t.Fatal(err)
		}
	}
	caller := wamptest.Join(t, replicas[2].Address, "realm1", wamp.MessagePack)
	for range 100 {
		if got := suite.Who(t, caller); got != suite.Name(0) {
			t.Fatalf("before the kill, %s answered, want %v", got, suite.Name(0))
		}
	}
	if err := replicas[0].Kill(); err != nil {
		t.Fatal(err)
	}
	killed, failed := time.Now(), 0
	for {
		m, err := caller.Call(suite.URI)
		switch {
		case wamptest.URI(err) == wamp.ErrCanceled:
			failed++
		case err != nil:
			t.Fatalf("a call ended with the unexpected error %v", err)
		case m.Args[0] == suite.Name(1):
			took := time.Since(killed)
			t.Logf("the standby answered %v after the kill; %d calls were canceled", took, failed)
			if failed > 1 { // The take-over time is not checked here. TestLostRouterIsAvoidedAndRemoved checks it in virtual time.
				t.Errorf("%d calls failed, want at most the 1 in flight", failed)
			}
			return
		}
	}
}
