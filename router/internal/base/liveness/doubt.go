package liveness

import (
	"fmt"
	"time"
)

// Doubt says what follows from the silence of a callee that was pinged because its instance has another session. The
// instance may have reconnected while a proxy keeps its old connection open, or it may have several busy processes.
type Doubt uint32

const (
	// NoDoubt means that no such ping awaits an answer.
	NoDoubt Doubt = iota
	// Pinged means that the silence is measured, and has no effect yet.
	Pinged
	// Suspect means that a silent callee counts as unreachable.
	Suspect
	// Obstructing is Suspect for a callee that keeps the other session out. It is ended after Limits.Unresponsive, or
	// after ObstructionLimit without that limit.
	Obstructing
)

// ObstructionLimit is how long an Obstructing callee without Limits.Unresponsive may be silent.
const ObstructionLimit = 10 * time.Second

// SetDoubt sets the doubt about a callee. The caller has pinged it, and sets NoDoubt when it answers.
func (w *Watch) SetDoubt(d Doubt) {
	if w != nil && Doubt(w.doubt.Swap(uint32(d))) != d {
		w.Wake()
	}
}

// doubted is the state of a callee in doubt.
type doubted struct {
	doubt Doubt
	// silence leaves out the time in which the router did not read.
	silence time.Duration
}

// weighDoubt adds the time since the last check to the silence of a callee in doubt.
func (c *check) weighDoubt(answered bool, elapsed time.Duration) {
	d := &c.doubted
	d.doubt = Doubt(c.doubt.Load())
	switch {
	case d.doubt == NoDoubt || answered || !c.conn.CanPing():
		d.silence = 0
	case c.conn.Reading():
		d.silence += elapsed
	}
}

func (d *doubted) isUnreachable() bool { return d.doubt >= Suspect && d.silence >= minSilence }

// exceeded returns why the session must end, or "".
func (d *doubted) exceeded(limits Limits) string {
	if d.doubt == Obstructing && limits.Unresponsive == 0 && d.silence >= ObstructionLimit {
		return fmt.Sprintf("the callee keeps another session of its instance out, and did not answer a ping within %v", ObstructionLimit)
	}
	return ""
}
