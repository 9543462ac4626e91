package simulation

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/control"
)

// A late report of a lost link does not delay the takeover. One of five routers is too busy to report that it has lost its link to the
// holder. The other three are a majority, so the lease of the holder's router has expired by the time of that report.
func TestRouterThatReportsALostLinkLateDoesNotDelayTheTakeOver(t *testing.T) {
	t.Parallel()
	s := newLeaseFixtureOf(5)
	busy := s.start()
	s.start()
	s.pass(healed)
	for _, n := range []*simNode{s.holder, s.standby} {
		s.register(n)
		s.pass(time.Second)
	}

	const busyFor = 2500 * time.Millisecond
	busy.work(busyFor, busyWithHeartbeats)
	s.net.crash(s.holder, true)
	s.pass(busyFor + control.LeaseExpiry/4)
	if s.standby.has(simLeased, s.services[0].session) {
		t.Error("the callee of the lost router is still listed")
	}
	s.untilStandbyIsActive(t)
}
