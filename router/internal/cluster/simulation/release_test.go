package simulation

import (
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxRoomChecks is far more than a waiting call needs in a few seconds.
const maxRoomChecks = 1000

// watchedCallee counts how often it is asked for room. It ends its pause after maxRoomChecks, so that a router that asks in
// an endless loop fails the test instead of hanging it.
type watchedCallee struct {
	meteredCallee
	checks int
}

// Room implements calls.Callee.
func (c *watchedCallee) Room(registration wamp.ID) (int, error) {
	c.checks++
	if c.checks > maxRoomChecks {
		c.paused = false
	}
	return c.meteredCallee.Room(registration)
}

// A callee's router can pause one procedure of a service while the registry shows the instance as active, as it does after a
// long call. A released call of another procedure must not wait for that pause.
func TestReleasedCallPassesACallThatOnlyTheCalleesRouterHolds(t *testing.T) {
	t.Parallel()
	s := &keyFixture{orderFixture: newOrderFixture()}
	declared := serviceDeclarations()
	prefix := registry.ProcedureKey{Realm: "realm1", Match: wamp.Prefix, URI: "billing."}
	d := declared[prefix]
	d.Hold = 10 * time.Second
	d.Covers.Hold = d.Hold
	declared[prefix] = d
	for _, n := range s.nodes {
		n.step(func(m *control.Machine) { m.SetDeclared(declared) })
	}
	held := &watchedCallee{room: 1, got: &s.got}
	s.registerAs("billing.a", registry.First, 1, held)
	s.advance(5 * time.Second)
	held.paused = true
	s.callWithKey("billing.a", 1)
	s.callWithKey("billing.b", 2)

	s.registerAs("billing.b", registry.First, 1, &meteredCallee{room: 1, got: &s.got})
	s.advance(2 * time.Second)
	if !slices.Equal(s.got, []byte{2}) || held.checks > maxRoomChecks {
		t.Errorf("the callee got the calls %v, and was asked for room %d times, want [2] and at most %d", s.got, held.checks, maxRoomChecks)
	}
}
