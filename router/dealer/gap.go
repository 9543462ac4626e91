package dealer

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/callsettings"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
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
}

// AwaitGap implements contract.SlowCallee. It may be called from any goroutine.
func (cl *Client) AwaitGap(awaits bool) {
	cl.mu.Lock()
	stopped := cl.inGap()
	cl.gap = nil
	if awaits {
		cl.gap = &gap{}
	}
	if stopped != nil {
		cl.ends(stopped)
	}
	cl.unlock(nil)
}

// beginGap begins a gap after a long call, if a handover waits for one. Called with mu held.
func (cl *Client) beginGap(ended *invocation) {
	if cl.gap == nil || ended.age() < contract.QuickCall || cl.policyOf(ended) != callsettings.Wait {
		return
	}
	now := backlog.Now()
	if cl.gap.registration == nil || now-cl.gap.began >= gapEvery {
		*cl.gap = gap{registration: ended.registration, began: now}
	}
}

// inGap returns the registration that takes no call at this moment, or nil. Called with mu held.
func (cl *Client) inGap() *registration {
	if cl.gap == nil || backlog.Now()-cl.gap.began >= gapLength {
		return nil
	}
	return cl.gap.registration
}
