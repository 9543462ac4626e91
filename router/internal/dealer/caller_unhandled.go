package dealer

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// TimeoutOf returns the timeout that Call would apply to a CALL, or 0.
func (cl *callerSide) TimeoutOf(m *wamp.Message) time.Duration {
	asked, _ := m.Dict.Uint("timeout")
	timeout := millis(cl.timeoutMillis(asked))
	declared := cl.dealer.realm.Timeout(m.URI)
	if declared > 0 && (timeout == 0 || declared < timeout) {
		return declared
	}
	return timeout
}

// unhandledCall returns minimal state for the CALL m, which is about to be refused without being routed. The state suffices
// to send the error and update the statistics. uri is the error's URI.
func (cl *callerSide) unhandledCall(m *wamp.Message, uri string) *call {
	c := &call{client: cl, request: m.Request, stats: cl.statsOf(m.URI), since: backlog.Now()}
	// A call that the client will retry has not failed. Leaving its URI empty keeps it out of the call log.
	if !isMeta(m.URI) && (uri != wamp.ErrUnavailable || !cl.session.RepeatsCalls()) {
		c.uri = m.URI
	}
	return c
}

// RefuseCall answers a CALL with the error uri without routing it, and counts it in the statistics.
func (cl *callerSide) RefuseCall(m *wamp.Message, uri, text string) {
	c := cl.unhandledCall(m, uri)
	a := notExecuted(uri, text)
	switch uri {
	case wamp.ErrCanceled:
		c.killed.Store(true)
		cl.dealer.counts.canceled.Add(1)
	case wamp.ErrTimeout:
		cl.dealer.counts.timedOut.Add(1)
		a = cl.timeoutAnswer(text, true)
		uri = cl.session.TimeoutURI()
	}
	c.finishAs(uri, a)
}

// RefuseWaitingCalls answers each queued call that has reached no callee with wamp.error.unavailable, and marks the call as
// not executed.
func (cl *callerSide) RefuseWaitingCalls(text string) {
	cl.refuseWithdrawn(text, cl.dealer.realm.Withdraw)
}

// RefuseLimitedWaits refuses, as not executed, the session's queued calls whose wait for a callee has a deadline from
// spec.queue.
func (cl *callerSide) RefuseLimitedWaits(text string) {
	realm := cl.dealer.realm
	cl.refuseWithdrawn(text, func(call uint64) bool {
		_, limited := realm.QueueDeadline(call)
		return limited && realm.Withdraw(call)
	})
}

// refuseWithdrawn refuses, as not executed, the session's open calls that the function withdraw removes from the cluster's
// queues. That function gets the id that the cluster assigned to the call.
func (cl *callerSide) refuseWithdrawn(text string, withdraw func(call uint64) bool) {
	for _, c := range cl.withdrawCalls(withdraw) {
		refused := call{client: cl, request: c.request, extras: c.extras, stats: c.stats, since: c.since}
		// A call that the client will retry has not failed. Leaving its URI empty keeps it out of the call log.
		if !cl.session.RepeatsCalls() {
			refused.uri = c.uri
		}
		refused.finish(cl.retryInNewSessionError(c.uri, text))
		cl.callEnded()
	}
}
