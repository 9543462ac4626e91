package departure

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// stuckSession has a call that is never answered, and one registration with one invocation that is open until busyUntil.
type stuckSession struct {
	now, busyUntil time.Time
	// pausedAt is zero while the registration is not paused.
	pausedAt time.Time
}

func (s *stuckSession) invocations() []wamp.ID {
	if s.now.Before(s.busyUntil) {
		return []wamp.ID{1}
	}
	return nil
}

func (s *stuckSession) Open() (calls, invocations int) { return 1, len(s.invocations()) }

func (s *stuckSession) Workloads() map[wamp.ID]Workload {
	return map[wamp.ID]Workload{1: {Open: s.invocations()}}
}

func (s *stuckSession) Pause(_ wamp.ID, paused bool) {
	s.pausedAt = time.Time{}
	if paused {
		s.pausedAt = s.now
	}
}

func (*stuckSession) Hold(bool) {}

// During a drain, an earlier pause must end before the final attempt pauses the callee again. Otherwise an idle callee would get no
// calls for the duration of both attempts.
func TestIdleCalleeIsNeverPausedForTwoAttemptsInARow(t *testing.T) {
	const (
		drainTimeout = 20 * time.Second
		step         = 20 * time.Millisecond
	)
	began := time.Unix(0, 0)
	deadline := began.Add(drainTimeout)
	for busy := time.Duration(0); busy < drainTimeout; busy += 250 * time.Millisecond {
		s := &stuckSession{now: began, busyUntil: began.Add(busy)}
		d := New(s, began, deadline, false)
		for ; s.now.Before(deadline); s.now = s.now.Add(step) {
			d.Step(s.now)
			idle := min(s.now.Sub(s.pausedAt), s.now.Sub(s.busyUntil))
			if !s.pausedAt.IsZero() && idle > FinalAttemptLead+2*step {
				t.Fatalf("a callee that was busy for %v has been idle and paused for %v, want at most FinalAttemptLead", busy, idle)
			}
		}
	}
}
