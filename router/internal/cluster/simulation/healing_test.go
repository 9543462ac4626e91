package simulation

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// After a split, the holder on the larger side stays active, with a term above that of the other side. On a new link, the message with
// the largest term can overtake the list that shows the holder of that term.
func TestInstanceOnTheLargerSideStaysActiveAfterASplit(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for split := 700 * time.Millisecond; split < 4*time.Second; split += 50 * time.Millisecond {
		s := newLeaseFixtureOf(0)
		s.net.declare[registry.ServiceKey("realm1", "billing")].Failover.Exclusive = false
		s.declareAt(s.holder, s.voter, s.standby)
		s.advance(2 * control.LeaseExpiry)
		for _, n := range []*simNode{s.holder, s.standby} {
			s.register(n)
			s.advance(time.Second)
		}
		s.cut(s.standby, s.holder)
		s.cut(s.standby, s.voter)
		s.advance(split)
		isolatedTerm, _ := termOf(s.services[1])

		s.reconnect(s.standby, s.holder)
		s.reconnect(s.standby, s.voter)
		s.advance(recoveryTime)
		term, active := termOf(s.services[0])
		if !active || term <= isolatedTerm {
			t.Errorf("after a split of %v, the holder is active: %t, with term %d; want a term above %d", split, active, term, isolatedTerm)
		}
	}
}

// When a split ends, one of the two holders stays active. In this scenario, the other holder yields while its router prepares its
// list of registrations, so the changes behind that list show it as active once more.
func TestOneOfTheTwoActiveInstancesStaysActiveWhenASplitHeals(t *testing.T) {
	t.Parallel()
	const seed = 201691
	if err := runRecovery(t, seed).net.failed; err != nil {
		t.Error(err)
	}
}
