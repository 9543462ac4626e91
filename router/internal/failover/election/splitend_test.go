package election

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// The preferred instance A stays active at r0 during a long split, and B becomes active at r1. When the split ends, the routers
// exchange their lists of candidates and their terms. In whichever order these arrive, B stays active for failbackAfter.
func TestFailbackDelayAppliesAfterASplitInWhicheverOrderRoutersExchangeTheirState(t *testing.T) {
	for name, beginHealing := range map[string]func(*clusterState){
		"the preferred instance's registration is synced first": func(w *clusterState) {
			w.delayed = (&packet{from: 1, to: 0}).link()
			connect(&w.routers[0], &w.routers[1])
		},
		"the non-preferred instance's registration is synced first": func(w *clusterState) {
			w.delayed = (&packet{from: 0, to: 1}).link()
			connect(&w.routers[0], &w.routers[1])
		},
		"the term of the non-preferred instance arrives first, through a third router": func(w *clusterState) {
			connect(&w.routers[0], &w.routers[2])
			w.settle()
			w.instances[0].calls = [len(procedures)]call{} // A has finished its calls, and may claim a new term
			w.routers[0].step(func() { w.routers[0].machine.wakeAll() })
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newSearch(&scenario{invoke: registry.First, edit: onePrefix, prefersA: true}).start(nil)
			pass := func(ticks int) {
				for range ticks {
					w.tick()
					w.settle()
				}
			}
			expectCalls := func(when string, index int, want bool) {
				t.Helper()
				_, got := w.wouldGetCall(index, procedures[0])
				if got != want {
					t.Fatalf("%s: %c gets calls: %t, want %t", when, 'A'+index, got, want)
				}
			}
			w.disturbed = true
			w.cutOff(0)
			pass(10)
			expectCalls("during the split", 0, true)
			expectCalls("during the split", 1, true)

			beginHealing(w)
			w.settle()
			expectCalls("after the first messages", 1, true)

			w.delayed = 0
			w.cut = [maxRouters][maxRouters]bool{}
			w.connectRouters()
			w.settle()
			expectCalls("after all messages", 0, false)
			expectCalls("after all messages", 1, true)

			pass(10)
			expectCalls("after failbackAfter", 0, true)
			if w.failure != "" {
				t.Error(w.failure)
			}
		})
	}
}
