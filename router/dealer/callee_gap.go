package dealer

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/callsettings"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/longcalls"
)

const (
	// gapLength is long enough for several ticks of the election.
	gapLength = backlog.Moment(250 * time.Millisecond)
	// gapEvery is the least time between two gaps, so that they do not add up to a pause.
	gapEvery = backlog.Moment(time.Second)
)

// gap is the latest moment in which a registration took no call because a long one had ended.
type gap struct {
	// registration is nil until the first gap.
	registration *registration
	began        backlog.Moment
	// awaitedSince is when the handover began to wait for gaps.
	awaitedSince backlog.Moment
	// trailedUntil is set when a long call ends, and all other long calls began shortly after it. It is the time by which
	// those are expected to end too, or 0; see longcalls.Gap.Trailed.
	trailedUntil backlog.Moment
}

// AwaitGap implements contract.SlowCallee. It may be called from any goroutine.
func (cl *calleeSide) AwaitGap(awaits bool) {
	cl.mu.Lock()
	stopped := cl.inGap()
	cl.gap = nil
	if awaits {
		cl.gap = &gap{awaitedSince: backlog.Now()}
	}
	if stopped != nil {
		cl.ends(stopped)
	}
	cl.unlock(nil)
}

// beginGap begins a gap after a long call, if a handover waits for one. Called with mu held.
func (cl *calleeSide) beginGap(ended *invocation) {
	if cl.gap == nil || ended.age() < longcalls.QuickCall || cl.policyOf(ended) != callsettings.Wait {
		return
	}
	now := backlog.Now()
	if cl.gap.registration != nil && now-cl.gap.began < gapEvery {
		return
	}
	cl.gap.registration = ended.registration
	cl.gap.began = now
	if now >= cl.gap.trailedUntil+gapLength && ended.registration.history.Summary().Quick() && cl.isTrailed(ended) {
		cl.gap.trailedUntil = now + backlog.Moment(longcalls.AffordablePause)
	}
}

// isTrailed reports whether long calls are open, and all of them trail a call that has ended. A call from before the handover
// trails none, since the handover waits for it without a pause. Called with mu held.
func (cl *calleeSide) isTrailed(ended *invocation) bool {
	latest := longcalls.AffordablePause
	if timeout := ended.registration.history.Summary().Timeout; timeout > 0 {
		latest = min(latest, timeout*4/5) // a paused call has to be executed too
	}
	found := false
	for _, inv := range cl.invocations.All() {
		if inv.age() < longcalls.QuickCall || cl.policyOf(&inv) != callsettings.Wait {
			continue
		}
		later := time.Duration(inv.since - ended.since)
		trails := later > -longcalls.QuickCall && later <= latest // an earlier call is already known to be longer
		if !trails || inv.registration != ended.registration || inv.since < cl.gap.awaitedSince {
			return false
		}
		found = true
	}
	return found
}

// describeGap returns the gap as the election reads it. Called with mu held.
func (cl *calleeSide) describeGap() (described longcalls.Gap) {
	if reg := cl.inGap(); reg != nil {
		described.Procedure = &longcalls.Procedure{Match: reg.match, URI: reg.uri}
	}
	if cl.gap != nil && cl.gap.trailedUntil != 0 {
		over := backlog.Now() - cl.gap.trailedUntil
		described.Trailed = over < gapLength
		described.Overdue = described.Trailed && over >= 0
	}
	return described
}

// inGap returns the registration that takes no call at this moment, or nil. Called with mu held.
func (cl *calleeSide) inGap() *registration {
	if cl.gap == nil || backlog.Now()-cl.gap.began >= gapLength {
		return nil
	}
	return cl.gap.registration
}
