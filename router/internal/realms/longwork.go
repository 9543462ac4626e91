package realms

import (
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/departure"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/longcalls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// minReportedDelay is how long an invocation must delay the handover of a job before the delay is reported.
const minReportedDelay = 3 * time.Second

const endlessStreamText = "the stream was ended because the router ends the session of its callee: open it again"

// leavingCallee is a departure.Session that applies the setting duringHandover to the invocations of a closing session.
// Invocations with duringHandover: End do not delay the close. Long invocations with duringHandover: Overlap make a standby
// take over, since the client cannot reconnect before they finish. If the session has a background job, streaming calls that
// seem endless do not delay the close either: the job would be idle meanwhile, and they would be ended anyway when the time
// for closing the session runs out.
type leavingCallee struct {
	departure.Session
	handler *handler
	// endlessAge is the age at which a streaming call is assumed never to finish.
	endlessAge time.Duration
	since      time.Time
	handsOver  bool
	reported   map[longcalls.Procedure]bool
	// endedByPolicy and endlessStreams hold the IDs of the invocations that do not delay closing the session: those with
	// duringHandover: End, and streaming calls that are assumed never to finish. classifyInvocations updates both.
	endedByPolicy, endlessStreams map[wamp.ID]bool
}

func (h *handler) newLeavingCallee(s departure.Session, deadline time.Time) *leavingCallee {
	l := &leavingCallee{
		Session: s, handler: h, endlessAge: longcalls.EndlessStreamFactor * time.Until(deadline),
		since: time.Now(), reported: map[longcalls.Procedure]bool{},
	}
	l.Open()
	return l
}

// classifyInvocations finds the open invocations that must not delay closing the session, and stores their IDs in l. It
// starts a handover to a standby if a long invocation has duringHandover: Overlap.
func (l *leavingCallee) classifyInvocations() {
	h := l.handler
	work := h.dealer.UnfinishedOf(func(wamp.Match, string) bool { return true }, time.Time{})
	if work.OverlapsLong && !l.handsOver {
		l.handsOver = true
		h.realm.Cluster.HandOver(h.session.ID, func(bool) {})
	}
	l.endedByPolicy = make(map[wamp.ID]bool, len(work.Ending))
	for _, id := range work.Ending {
		l.endedByPolicy[id] = true
	}
	if h.has(hasJob) {
		l.endlessStreams = longcalls.EndlessStreams(work.Long, l.endlessAge)
		l.reportDelays(work.Long)
	}
}

// reportDelays reports, once per procedure, the calls that have delayed the job's handover for minReportedDelay, and the
// endless streams that will be ended.
func (l *leavingCallee) reportDelays(calls []longcalls.Call) {
	for _, call := range calls {
		delays := min(call.Age, time.Since(l.since)) >= minReportedDelay
		if (delays || l.endlessStreams[call.ID]) && !l.reported[call.Procedure] {
			l.reported[call.Procedure] = true
			l.handler.dealer.NoteDelay(call)
		}
	}
}

// Open implements departure.Session.
func (l *leavingCallee) Open() (calls, invocations int) {
	calls, invocations = l.Session.Open()
	if invocations == 0 {
		return calls, 0
	}
	forgotten := l.handler.dealer.ForgetOldCalls() // must follow Session.Open, or an invocation that ends in between would be subtracted twice
	l.classifyInvocations()
	return calls, max(invocations-forgotten-len(l.endedByPolicy)-len(l.endlessStreams), 0)
}

// Workloads implements departure.Session.
func (l *leavingCallee) Workloads() map[wamp.ID]departure.Workload {
	all := l.Session.Workloads()
	for id, w := range all {
		before := len(w.Open)
		w.Open = slices.DeleteFunc(w.Open, func(invocation wamp.ID) bool { return l.endedByPolicy[invocation] || l.endlessStreams[invocation] })
		w.Streams = max(w.Streams-(before-len(w.Open)), 0)
		all[id] = w
	}
	return all
}

// endCalls ends the invocations with duringHandover: End, and the endless streams. The session's registrations must be
// paused, so that callers who retry reach the callee's next session.
func (l *leavingCallee) endCalls() {
	l.Open()
	l.handler.dealer.EndStreams(slices.Sorted(maps.Keys(l.endedByPolicy)), election.EndedByPolicy)
	l.handler.dealer.EndStreams(slices.Sorted(maps.Keys(l.endlessStreams)), endlessStreamText)
}
