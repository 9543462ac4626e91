package dealer

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/longcalls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// isCancelableStream reports whether c is an open call with progressive results whose procedure is declared with
// duringHandover: End. It returns false for a call younger than longcalls.MaxQuickDuration, which may be about to finish.
// Called with mu held.
func (cl *callerSide) isCancelableStream(c *call) bool {
	if !c.Open() || c.stats == nil || c.extras == nil || !c.extras.progress {
		return false
	}
	young := time.Duration(backlog.Now()-c.since) < longcalls.MaxQuickDuration
	return !young && cl.dealer.realm.DuringHandover(c.extras.stream.uri, c.stats.Match, c.stats.URI) == callsettings.End
}

// cancelableStreams returns the calls with progressive results that the session has made and the router may cancel: their
// procedure is declared with duringHandover: End, and they have been open for at least longcalls.MaxQuickDuration.
func (cl *callerSide) cancelableStreams() (streams []*call) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	for _, c := range cl.calls.Ascending() {
		if cl.isCancelableStream(c) {
			streams = append(streams, c)
		}
	}
	return streams
}

// EndingStreams counts the calls with progressive results that the session has made and EndOwnStreams would cancel: their
// procedure is declared with duringHandover: End, and they have been open for at least longcalls.MaxQuickDuration.
func (cl *callerSide) EndingStreams() int { return len(cl.cancelableStreams()) }

// EndOwnStreams cancels the session's own calls that ask for progressive results and whose duringHandover is End. It may be
// called from any goroutine.
func (cl *callerSide) EndOwnStreams() {
	for _, c := range cl.cancelableStreams() {
		answer := failure(wamp.ErrCanceled, callerLeavesReason)
		answer.Payload.Kwargs = endedByPolicy
		c.Answer(answer)
		c.interrupt(cl.dealer.realm, &calls.Interruption{Caller: c, Mode: calls.KillNoWait, Reason: wamp.ErrCanceled})
	}
}

const callerLeavesReason = "the stream was ended because the router ends the session of its caller, and its duringHandover is End: open it again"
