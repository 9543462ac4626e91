package liveness

import (
	"fmt"
	"time"
)

// SuspicionLevel determines what happens to a callee that does not answer a ping. The ping is sent when the callee's
// instance has a second session: the instance may have reconnected while a proxy keeps its dead connection open. Silence
// does not prove that, since the instance may instead have several busy processes.
type SuspicionLevel uint32

const (
	// NotSuspected means that the callee is not under suspicion: it has answered, or was not pinged.
	NotSuspected SuspicionLevel = iota
	// Pinged means that the callee's silence is measured, but has no effect yet.
	Pinged
	// Suspect means that the callee is marked unreachable if it stays silent.
	Suspect
	// BlocksRegistration is the level for a pinged callee that prevents another session of its instance from registering. If
	// it stays silent, it is marked unreachable. It is also disconnected after Limits.Unresponsive, or after
	// BlockingCalleeTimeout if that limit is not set.
	BlocksRegistration
)

// BlockingCalleeTimeout is how long a callee may leave a ping unanswered while it prevents another session of its instance from
// registering. It applies only if Limits.Unresponsive is not set.
const BlockingCalleeTimeout = 10 * time.Second

// SetDoubt sets the consequence if a pinged callee stays silent: none, being marked unreachable, or also being disconnected.
// It must be reset to NotSuspected when the callee answers.
func (w *Watch) SetDoubt(d SuspicionLevel) {
	if w != nil && SuspicionLevel(w.suspicionLevel.Swap(uint32(d))) != d {
		w.Wake()
	}
}

// suspectState tracks how long a callee has left a ping unanswered. It was pinged because its instance has a second session,
// so the instance may have reconnected and left this connection dead.
type suspectState struct {
	level SuspicionLevel
	// silence is how long the callee has not answered. It excludes the time in which the router was not reading the
	// connection.
	silence time.Duration
}

// updateSuspicion measures the silence of a callee whose connection may be dead, because its instance seems to have
// reconnected. It adds elapsed, or resets the silence if the callee has answered its ping.
func (c *calleeChecker) updateSuspicion(answered bool, elapsed time.Duration) {
	d := &c.suspicion
	d.level = SuspicionLevel(c.suspicionLevel.Load())
	switch {
	case d.level == NotSuspected || answered || !c.conn.CanPing():
		d.silence = 0
	case c.conn.Reading():
		d.silence += elapsed
	}
}

func (s *suspectState) isUnreachable() bool { return s.level >= Suspect && s.silence >= minSilence }

// disconnectReason returns the reason for ending the session if the callee has been silent for BlockingCalleeTimeout while it prevents
// another session of its instance from registering. Otherwise it returns "".
func (s *suspectState) disconnectReason(limits Limits) string {
	if s.level == BlocksRegistration && limits.Unresponsive == 0 && s.silence >= BlockingCalleeTimeout {
		return fmt.Sprintf("the callee keeps another session of its instance out, and did not answer a ping within %v", BlockingCalleeTimeout)
	}
	return ""
}
