package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// In Majority mode, an isolated replica at once refuses calls that need the cluster-wide rotation, or one active callee.
// It still serves local rotations. A call that was already lost is still reported as lost.
func TestMinorityRefusesTheRotationOfTheCluster(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := startStandalone(t)
		n.SetDeclared(map[registry.ProcedureKey]registry.Declaration{
			{Realm: "realm1", URI: "x.own"}: {Invoke: registry.RoundRobin, LocalRotation: true},
		})
		realm := n.Realm("realm1")
		for i, uri := range []string{"x.cluster", "x.own", "x.first"} {
			invoke := registry.RoundRobin
			if uri == "x.first" {
				invoke = registry.First
			}
			if err := register(t, realm, uri, invoke, wamp.ID(i+1), &echo{name: uri}); err != nil {
				t.Fatal(err)
			}
			if got := call(t, realm, uri); got != uri {
				t.Errorf("a call of %s got %s, want the callee's result", uri, got)
			}
		}
		n.SetQuorum(3)
		time.Sleep(2 * control.MinorityAfter)
		if !n.Minority() {
			t.Fatal("Minority = false for one of three replicas, want true")
		}
		began := time.Now()
		for uri, want := range map[string]string{"x.cluster": wamp.ErrUnavailable, "x.own": "x.own", "x.first": wamp.ErrUnavailable} {
			if got := call(t, realm, uri); got != want {
				t.Errorf("%s in the minority: %s, want %s", uri, got, want)
			}
		}
		lost := newAnswerChan(1)
		realm.Retry(&calls.Call{URI: "x.cluster", Caller: lost, Lost: 1})
		if got := lost.wait(t); got != wamp.ErrCanceled {
			t.Errorf("the retry of a lost call got %s, want %s", got, wamp.ErrCanceled)
		}
		if took := time.Since(began); took > 0 {
			t.Errorf("the calls in the minority took %v, want no wait", took)
		}
		n.SetQuorum(1)
		if got := call(t, realm, "x.cluster"); got != "x.cluster" {
			t.Errorf("a call after the majority returned got %s, want the callee's result", got)
		}
	})
}

// If all listed callees are unreachable, a call waits for its hold or for waiting.RouteWait, whichever is longer. The wait does not
// block the caller.
func TestHeldCallOfACalleeOutOfReach(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		hold time.Duration
		want time.Duration
	}{
		"short hold": {time.Second, waiting.RouteWait},
		"long hold":  {20 * time.Second, 20 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n, realm := startWithDeclarations(t, map[registry.ProcedureKey]registry.Declaration{{Realm: "realm1", URI: "x.away"}: {Invoke: registry.First, Hold: test.hold}})
				if err := register(t, realm, "x.away", registry.First, 1, &echo{name: "away", fail: calls.ErrGone}); err != nil {
					t.Fatal(err)
				}
				a, began := newAnswerChan(1), time.Now()
				if w := realm.Call(&calls.Call{URI: "x.away", Caller: a}); w != nil {
					t.Error("Call returned a Waiter, want a held call not to block its caller")
				}
				for len(a.got) == 0 {
					time.Sleep(10 * time.Millisecond)
				}
				if got := a.wait(t); got != wamp.ErrNoAvailableCallee {
					t.Errorf("the call ended with %s, want %s", got, wamp.ErrNoAvailableCallee)
				}
				if took := time.Since(began); took < test.want || took > test.want+time.Second {
					t.Errorf("the call ended after %v, want %v", took, test.want)
				}
				if calls, queues := n.waitingCalls(); calls+queues != 0 {
					t.Errorf("%d calls are left in %d queues, want none", calls, queues)
				}
			})
		})
	}
}
