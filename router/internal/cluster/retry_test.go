package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// startStandalone starts a standalone node. In a synctest bubble, the node uses the bubble's clock.
func startStandalone(t *testing.T) *Node {
	t.Helper()
	n, err := Start(Config{Cluster: "test", Replica: "alone", Logger: testLogger(), Host: silentHost{}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.Close() })
	return n
}

// A lost call waits a limited time for the next callee. If none registers, the call fails with wamp.error.canceled, because it may
// have been executed.
func TestLostCallWaitsForTheNextCallee(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		comes time.Duration // when the next callee registers; 0 for never
		want  string
		after time.Duration
	}{
		"the next callee registers in time": {3 * time.Second, "next", 3 * time.Second},
		"no callee registers":               {0, wamp.ErrCanceled, waiting.RouteWait},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := startStandalone(t)
				realm := n.Realm("realm1")
				a, began := newAnswerChan(2), time.Now()
				realm.Retry(&calls.Call{URI: "x.lost", Caller: a, Lost: 2})
				if test.comes > 0 {
					time.Sleep(test.comes)
					if err := register(t, realm, "x.lost", registry.Single, 1, &echo{name: "next"}); err != nil {
						t.Fatal(err)
					}
				}
				if got := a.wait(t); got != test.want {
					t.Errorf("the call ended with %q, want %q", got, test.want)
				}
				if took := time.Since(began); took < test.after || took > test.after+time.Second {
					t.Errorf("the call ended after %v, want %v", took, test.after)
				}
			})
		})
	}
}
