package dealer

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/longcalls"
)

const (
	// handoverPauseLength is how long a registration accepts no call after a long call has ended. It spans several of the periodic
	// checks that choose the active callee, so that a waiting handover notices the pause.
	handoverPauseLength = backlog.Moment(250 * time.Millisecond)
	// minHandoverPauseInterval is the minimum time between the starts of two pauses after long calls, so that these pauses cannot
	// block a registration's calls continuously.
	minHandoverPauseInterval = backlog.Moment(time.Second)
)

// pauseAfterLongCall describes the latest short period in which a registration accepted no call because a long call had just ended. Such
// periods give a handover a chance to begin between consecutive long calls.
type pauseAfterLongCall struct {
	// registration is the registration that was last paused after a long call. It is nil until the first pause.
	registration *registration
	began        backlog.Moment
	// awaitedSince is when the handover began to wait for a moment in which the callee runs no long call.
	awaitedSince backlog.Moment
	// othersEndBy is the time by which the callee's remaining long calls are expected to end, or 0. It is set when a long
	// call ends and all the others began shortly after it began.
	othersEndBy backlog.Moment
}

// AwaitGap sets whether a registration briefly accepts no calls after a long call has ended, so that a waiting handover can
// find the callee idle. It implements election.Callee, and may be called from any goroutine.
func (cl *calleeSide) AwaitGap(awaits bool) {
	cl.mu.Lock()
	stopped := cl.pausedForHandover()
	cl.handoverPause = nil
	if awaits {
		cl.handoverPause = &pauseAfterLongCall{awaitedSince: backlog.Now()}
	}
	if stopped != nil {
		cl.noteLoadChange(stopped)
	}
	cl.unlock(nil)
}

// beginHandoverPause is called when an invocation has ended. If that was a long call and a handover is waiting for the
// callee to become idle, the registration accepts no calls for a moment. Called with mu held.
func (cl *calleeSide) beginHandoverPause(ended *invocation) {
	if cl.handoverPause == nil || ended.age() < longcalls.MaxQuickDuration || cl.policyOf(ended) != callsettings.Wait {
		return
	}
	now := backlog.Now()
	if cl.handoverPause.registration != nil && now-cl.handoverPause.began < minHandoverPauseInterval {
		return
	}
	cl.handoverPause.registration = ended.registration
	cl.handoverPause.began = now
	if now >= cl.handoverPause.othersEndBy+handoverPauseLength && ended.registration.durationHistory.Summary().Quick() && cl.othersBeganSoonAfter(ended) {
		cl.handoverPause.othersEndBy = now + backlog.Moment(longcalls.MaxSafePause)
	}
}

// othersBeganSoonAfter reports whether the callee's other long calls are likely to end soon after the given invocation,
// which has just ended. There must be such calls, and all must have begun on the same registration, at about the same time
// or shortly after it. A long call from before the handover makes the result false, since the handover waits for that call
// without pausing new calls. Called with mu held.
func (cl *calleeSide) othersBeganSoonAfter(ended *invocation) bool {
	latest := longcalls.MaxSafePause
	if timeout := ended.registration.durationHistory.Summary().Timeout; timeout > 0 {
		latest = min(latest, timeout*4/5) // a call that waits during the pause still needs part of its timeout to run
	}
	found := false
	for _, inv := range cl.invocations.All() {
		if inv.age() < longcalls.MaxQuickDuration || cl.policyOf(&inv) != callsettings.Wait {
			continue
		}
		later := time.Duration(inv.since - ended.since)
		// The other call should end soon if it began at about the same time as the ended call, or shortly after. If it began
		// much earlier, it has already run longer than the ended call, whose duration then predicts nothing.
		trails := later > -longcalls.MaxQuickDuration && later <= latest
		if !trails || inv.registration != ended.registration || inv.since < cl.handoverPause.awaitedSince {
			return false
		}
		found = true
	}
	return found
}

// describeHandoverPause returns which procedure is briefly paused because a long call has just ended, and whether the other
// long calls are expected to end soon. The election of the active callee uses this to time a handover. Called with mu held.
func (cl *calleeSide) describeHandoverPause() (described longcalls.Gap) {
	if reg := cl.pausedForHandover(); reg != nil {
		described.Procedure = &longcalls.Procedure{Match: reg.match, URI: reg.uri}
	}
	if cl.handoverPause != nil && cl.handoverPause.othersEndBy != 0 {
		over := backlog.Now() - cl.handoverPause.othersEndBy
		described.Trailed = over < handoverPauseLength
		described.Overdue = described.Trailed && over >= 0
	}
	return described
}

// pausedForHandover returns the registration that is briefly blocked because one of its long calls has just ended, or nil. Called with
// mu held.
func (cl *calleeSide) pausedForHandover() *registration {
	if cl.handoverPause == nil || backlog.Now()-cl.handoverPause.began >= handoverPauseLength {
		return nil
	}
	return cl.handoverPause.registration
}
