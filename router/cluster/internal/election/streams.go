package election

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/internal/base/longcalls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A handover gives up a stream that is old enough to count as endless, and all streams of a procedure once one of them has
// outlasted the handover. Each runs on at the old holder until it has that age, so that an import can finish. An older
// stream may be a nearly finished export, so it runs on until the handover has been due for finishWithin. An exclusive
// holder may not work beside its successor, so its streams end with its tenure. A failback gives up no stream, and an
// instance that is leaving ends its streams itself.

const ejectedReason = "the stream was ended because its callee was ejected: open it again"

// streamLimit returns the time after which a stream outlasts a handover.
func (s *seat) streamLimit() time.Duration { return max(s.runOut.limit, s.finishWithin()) }

// givenUpStreams returns the streams among long calls that a handover no longer waits for.
func (s *seat) givenUpStreams(now time.Time, calls []longcalls.Call) map[wamp.ID]bool {
	if !s.runOut.endsStreams {
		return nil
	}
	givenUp := longcalls.EndlessStreams(calls, longcalls.EndlessAfter*s.streamLimit())
	outlasting := map[longcalls.Procedure]bool{}
	for _, call := range calls {
		if call.Stream && s.runOut.outlasts(now, call, s.streamLimit()) {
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

// endCalls ends the calls of a holder that do not finish beside its successor. It comes last, so that a caller that opens
// its stream again reaches the next tenure.
func (m *Machine) endCalls(c *candidate) {
	callee, ok := c.entry.Handle.(contract.SlowCallee)
	if !ok || c.pool {
		return
	}
	work := m.openWorkOf(c)
	m.endStreams(callee, work.Ending, contract.EndedByPolicy)
	endlessAge := longcalls.EndlessAfter * c.streamLimit()
	endless := longcalls.EndlessStreams(work.Long, endlessAge)
	givenUp := c.givenUpStreams(m.now, work.Long)
	for _, call := range work.Long {
		if !givenUp[call.ID] {
			continue
		}
		left := c.streamLimit() - m.now.Sub(c.runOut.since)
		switch {
		case c.list.Exclusive:
			left = 0
		case !endless[call.ID]:
			left = max(left, endlessAge-call.Age)
		}
		m.Out.Callbacks = append(m.Out.Callbacks, func() { callee.GiveUpStream(call, left) })
	}
}

// endCallsOfLostTerm ends the calls with duringHandover End of a holder that loses its term without a handover. Their
// callers would otherwise keep reading from a standby. Other calls run on, so that an import can finish.
func (m *Machine) endCallsOfLostTerm(c *candidate) {
	callee, ok := c.entry.Handle.(contract.StreamingCallee)
	if ok && !c.pool {
		m.endStreams(callee, m.openWorkOf(c).Ending, contract.EndedByPolicy)
	}
}

// endStreamsOfEjected ends the streams of an exclusive holder that has failed. No standby may begin beside them, so a stream that
// hangs would keep all calls waiting for finishWithin. A callee that cannot be interrupted is still waited for.
func (m *Machine) endStreamsOfEjected(c *candidate) {
	callee, ok := c.entry.Handle.(contract.StreamingCallee)
	if ok && c.list.Exclusive {
		m.endStreams(callee, m.openWorkOf(c).Streams(), ejectedReason)
	}
}

func (m *Machine) endStreams(callee contract.StreamingCallee, streams []wamp.ID, reason string) {
	if len(streams) > 0 {
		m.Out.Callbacks = append(m.Out.Callbacks, func() { callee.EndStreams(streams, reason) })
	}
}
