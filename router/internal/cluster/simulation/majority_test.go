package simulation

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
)

// A late report of a lost link does not delay the takeover. One of five routers is too busy to report that it has lost its link to the
// holder. The other three are a majority, so the lease of the holder's router has expired by the time of that report.
func TestTakeOverIsNotDelayedIfOneBusyRouterIsSlowToReportARouterCrash(t *testing.T) {
	t.Parallel()
	s := newLeaseFixtureOf(5)
	busy := s.start()
	s.start()
	s.advance(recoveryTime)
	for _, n := range []*simNode{s.holder, s.standby} {
		s.register(n)
		s.advance(time.Second)
	}

	const busyFor = 2500 * time.Millisecond
	busy.keepBusy(busyFor, busyWithHeartbeats)
	s.net.crash(s.holder, true)
	s.advance(busyFor + control.LeaseExpiry/4)
	if s.standby.listsCallee(simLeaseURI, s.services[0].session) {
		t.Error("the callee of the lost router is still listed")
	}
	s.awaitActiveStandby(t)
}
