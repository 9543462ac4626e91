package calls

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// calleeWithOnePlace is a callee whose instanceConcurrency allows one more call. It has no other limit.
type calleeWithOnePlace struct{ Callee }

func (calleeWithOnePlace) SharedRoom(wamp.ID) (own, shared int, ok bool) {
	return waiting.Unlimited, 1, true
}

func TestProcedureThatTakesNoCallKeepsNoSharedPlace(t *testing.T) {
	for name, test := range map[string]struct {
		// why and resting are the state of the first procedure in line. left is the expected capacity of the second
		// procedure.
		why     waiting.Reason
		resting bool
		left    int
	}{
		"the first procedure is ready":        {},
		"the first procedure is at its limit": {why: waiting.Limit},
		"the first procedure is paused":       {why: waiting.Paused, left: 1},
		"the first procedure is resting":      {resting: true, left: 1},
	} {
		in := &instanceLimit{callee: calleeWithOnePlace{}}
		first := &arbiter{backingOff: test.resting}
		second := &arbiter{}
		for _, a := range []*arbiter{first, second} {
			a.SetRequest(&registry.Member{}, waiting.CreditRequest{Calls: 1}, time.Now())
		}
		in.update(first, test.why)
		in.update(second, 0)
		if left := in.CapacityFor(second); left != test.left {
			t.Errorf("%s: the next procedure has room for %d calls, want %d", name, left, test.left)
		}
	}
}
