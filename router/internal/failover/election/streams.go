package election

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/failover/longcalls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A stream is a call with progressive results. A handover does not wait for a stream that is older than
// longcalls.EndlessStreamFactor times the handover's timeout, and so is considered endless. Once one stream has exceeded
// that timeout, the handover also stops waiting for all streams of the same procedure. These continue at the replaced
// instance until they are considered endless, so that long work such as an import can finish. A stream that is already
// considered endless may still be about to finish, so it continues until the handover has been due for finishWithin. A
// failback waits for all streams, and an instance that is leaving ends its streams itself. An instance that is elected again
// keeps its streams, unless it loses that election.

const ejectedReason = "the stream was ended because its callee was ejected: open it again"

// streamLimit returns how long a handover waits for a call with progressive results.
func (s *candidateState) streamLimit() time.Duration {
	return max(s.longCallWait.limit, s.finishWithin())
}

// streamsNotAwaited returns the ids of the streams (calls with progressive results) that a handover no longer waits for:
// those old enough to seem endless, and all streams of a procedure of which one stream has exceeded streamLimit.
func (s *candidateState) streamsNotAwaited(now time.Time, calls []longcalls.Call) map[wamp.ID]bool {
	if !s.longCallWait.givesUpStreams {
		return nil
	}
	givenUp := longcalls.EndlessStreams(calls, longcalls.EndlessStreamFactor*s.streamLimit())
	outlasting := map[longcalls.Procedure]bool{}
	for _, call := range calls {
		if call.Stream && s.longCallWait.callExceedsLimit(now, call, s.streamLimit()) {
			outlasting[call.Procedure] = true
		}
	}
	for _, call := range calls {
		if call.Stream && outlasting[call.Procedure] {
			givenUp[call.ID] = true
		}
	}
	return givenUp
}

// endCalls ends c's calls whose duringHandover is End, and sets a deadline for the streams that the handover no longer waits
// for. It runs last in a handover, so that a caller that reopens its stream reaches the next active instance.
func (m *Machine) endCalls(c *candidate, next handoverPlan) {
	if c.pool {
		return
	}
	callee := c.callee()
	work := m.openCallsOf(c)
	m.endStreams(callee, work.Ending, EndedByPolicy)
	endlessAge := longcalls.EndlessStreamFactor * c.streamLimit()
	endless := longcalls.EndlessStreams(work.Long, endlessAge)
	givenUp := c.streamsNotAwaited(m.now, work.Long)
	for _, call := range work.Long {
		if !givenUp[call.ID] {
			continue
		}
		left := c.streamLimit() - m.now.Sub(c.longCallWait.since)
		if !endless[call.ID] {
			left = max(left, endlessAge-call.Age)
		}
		if next.Reelects {
			left = max(left, defaultFinishWithin) // the election needs time, however short finishWithin is
		}
		m.Out.Callbacks = append(m.Out.Callbacks, func() { callee.GiveUpStream(call, left, next.Reelects) })
	}
}

// endCallsOfLostTerm ends c's calls whose duringHandover is End, when c stops being active without a handover. Their callers
// would otherwise keep receiving results from a standby. Other calls continue, so that long work such as a data import can
// finish.
func (m *Machine) endCallsOfLostTerm(c *candidate) {
	if !c.pool {
		m.endStreams(c.callee(), m.openCallsOf(c).Ending, EndedByPolicy)
	}
}

func (m *Machine) endStreams(callee Callee, streams []wamp.ID, reason string) {
	if len(streams) > 0 {
		m.Out.Callbacks = append(m.Out.Callbacks, func() { callee.EndStreams(streams, reason) })
	}
}
