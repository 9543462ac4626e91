package calls

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// calleeWithOnePlace has one free place of instanceConcurrency, and no other limit.
type calleeWithOnePlace struct{ contract.Callee }

func (calleeWithOnePlace) SharedRoom(wamp.ID) (own, shared int, ok bool) {
	return waiting.Unlimited, 1, true
}

func TestProcedureThatTakesNoCallKeepsNoSharedPlace(t *testing.T) {
	for name, test := range map[string]struct {
		// why and resting describe the procedure that is first in line, and left is the room of the second one.
		why     waiting.Reason
		resting bool
		left    int
	}{
		"ready":        {},
		"at the limit": {why: waiting.Limit},
		"paused":       {why: waiting.Paused, left: 1},
		"resting":      {resting: true, left: 1},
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
