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
