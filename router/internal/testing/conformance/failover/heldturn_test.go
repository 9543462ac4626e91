package failover_test

import (
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// One call of each procedure is held until the first callee of a pool returns. That callee has then had its turn.
func TestHeldCallUsesUpItsCalleesTurn(t *testing.T) {
	t.Parallel()
	for _, rotation := range []string{"Cluster", "Replica"} {
		t.Run(rotation, func(t *testing.T) {
			var documents string
			for _, uri := range shopProcedures {
				documents += routertest.Procedure(uri, "invoke: roundrobin, rotation: "+rotation)
			}
			withShop(t, documents, func(s *shop) {
				options := map[string]any{"invoke": "roundrobin"}
				old := s.c.Join(0)
				s.register(old, options, shopProcedures...)
				s.call(len(shopProcedures), 100*time.Millisecond, "")
				old.Kill()
				time.Sleep(100 * time.Millisecond)
				s.call(len(shopProcedures), time.Millisecond, "")
				first := s.c.Join(1)
				s.register(first, options, shopProcedures...)
				time.Sleep(100 * time.Millisecond)
				second := s.c.Join(2)
				s.register(second, options, shopProcedures...)
				s.call(2*len(shopProcedures), 100*time.Millisecond, "")

				for _, reply := range s.replies {
					_, err := s.caller.Await(reply)
					must.Succeed(s.t, err)
				}
				s.mu.Lock()
				defer s.mu.Unlock()
				for callee, want := range map[*wamptest.Client][]int{first: {3, 4, 5, 9, 10, 11}, second: {6, 7, 8}} {
					if got := s.arrived[callee]; !slices.Equal(got, want) {
						s.t.Errorf("a callee got the calls %v, want %v", got, want)
					}
				}
			})
		})
	}
}

// A second callee registers while the held calls wait for the first one's credit. Whichever gets a held call, the other is next.
func TestHeldCallUsesUpATurnWhenCalleesReturnTogether(t *testing.T) {
	t.Parallel()
	options := map[string]any{"invoke": "roundrobin"}
	var documents string
	for _, uri := range shopProcedures {
		documents += routertest.Procedure(uri, "invoke: roundrobin")
	}
	for lead := time.Duration(0); lead <= 8*time.Millisecond; lead += 250 * time.Microsecond {
		t.Run(lead.String(), func(t *testing.T) {
			withShop(t, documents, func(s *shop) {
				first := s.c.Join(0)
				second := s.c.Join(1)
				s.call(len(shopProcedures), time.Millisecond, "")
				s.startRegistering(first, options, shopProcedures...)
				time.Sleep(lead)
				s.register(second, options, shopProcedures...)
				time.Sleep(time.Second)
				s.call(len(shopProcedures), 100*time.Millisecond, "")

				s.mu.Lock()
				defer s.mu.Unlock()
				for held, uri := range shopProcedures {
					next := held + len(shopProcedures)
					if slices.Contains(s.arrived[first], held) == slices.Contains(s.arrived[first], next) {
						s.t.Errorf("one callee got both calls of %s: the callees got %v and %v", uri, s.arrived[first], s.arrived[second])
					}
				}
			})
		})
	}
}
