package simulation

import (
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// refuseOnceCallee refuses one call with ErrLimit, and has room again right afterwards.
type refuseOnceCallee struct {
	meteredCallee
	// refused, if set, makes the next delivery fail, and is called at that moment.
	refused func()
}

func (c *refuseOnceCallee) Deliver(d *calls.Delivery) error {
	if c.refused == nil {
		return c.meteredCallee.Deliver(d)
	}
	c.refused()
	c.refused = nil
	return calls.ErrLimit
}

// A call through the owner does not overtake a returned call. Call 1 uses a credit to go directly to a callee at the owner, and is
// returned. Call 2 is made before the caller's router knows that, and goes through the owner.
func TestRoundRobinCallDoesNotOvertakeAnEarlierCallThatTheCalleeRefused(t *testing.T) {
	t.Parallel()
	s := newOrderFixture()
	var got []byte
	callee := &refuseOnceCallee{got: &got}
	k := registry.RecordKey{Realm: "realm1", URI: fixtureURI, Session: 1}
	s.owner.step(func(m *control.Machine) { registerCallee(m, k, registry.RoundRobin, callee, func(wamp.ID, error) {}) })
	s.advance(time.Second)
	s.call(1)
	s.advance(time.Second)

	callee.room = 2
	callee.refused = func() {
		s.delayFrames(s.owner, s.from, 100*time.Millisecond)
		s.after(10*time.Millisecond, func() { s.call(2) })
	}
	s.advance(2 * time.Second)
	if !slices.Equal(got, []byte{1, 2}) {
		t.Errorf("the callee got the calls %v, want [1 2]", got)
	}
}
