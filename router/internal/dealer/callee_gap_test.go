package dealer

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/longcalls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// calleeAwaitingGap returns a callee whose handover waits for a gap between long calls, and a registration that has answered a quick
// call. The registration is for a pattern, so that its calls need no realm to look up duringHandover.
func calleeAwaitingGap(timeout time.Duration) (*calleeSide, *registration) {
	reg := &registration{match: wamp.Prefix, durationHistory: &longcalls.History{}}
	reg.durationHistory.NoteBegun(backlog.Now(), uint32(timeout.Milliseconds()), false)
	reg.durationHistory.NoteAnswered(backlog.Now(), time.Millisecond, false, false)
	return &calleeSide{handoverPause: &pauseAfterLongCall{awaitedSince: backlog.Now()}}, reg
}

func TestGapsDoNotAddUpToAPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const every = 50 * time.Millisecond
		cl, reg := calleeAwaitingGap(0)
		var paused time.Duration
		for range 4 * time.Second / every {
			cl.beginHandoverPause(&invocation{registration: reg, since: backlog.Now() - backlog.Moment(longcalls.MaxQuickDuration)})
			if cl.pausedForHandover() != nil {
				paused += every
			}
			time.Sleep(every)
		}
		if paused != time.Second {
			t.Errorf("the registration took no call for %v of 4s, want 1s", paused)
		}
	})
}

func TestTrailingCallMustEndWithinTheTimeoutOfPausedCalls(t *testing.T) {
	for _, test := range []struct {
		timeout, later time.Duration
		trailed        bool
	}{
		{0, 8 * time.Second, true},
		{0, 9 * time.Second, false},
		{time.Minute, 9 * time.Second, false},
		{5 * time.Second, 4 * time.Second, true},
		{5 * time.Second, 4500 * time.Millisecond, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			cl, reg := calleeAwaitingGap(test.timeout)
			first := &invocation{registration: reg, since: backlog.Now()}
			time.Sleep(test.later)
			cl.invocations.Put(2, invocation{registration: reg, since: backlog.Now()})
			time.Sleep(longcalls.MaxQuickDuration)
			if got := cl.othersBeganSoonAfter(first); got != test.trailed {
				t.Errorf("timeout %v, a call that began %v later: othersBeganSoonAfter() = %t, want %t", test.timeout, test.later, got, test.trailed)
			}
		})
	}
}
