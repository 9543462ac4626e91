package judge

import (
	"slices"
	"time"
)

const (
	// skipAfter is how long a worker must have answered no ping before a pool may skip it.
	skipAfter = 2 * time.Second
	// skippedWithin is how long after a freeze a pool must skip the worker. It includes the pause before the ping.
	skippedWithin = 3500 * time.Millisecond
	// returnsWithin is how long after a thaw a pool may still skip the worker.
	returnsWithin = 500 * time.Millisecond
)

// MayBeSkipped returns the span in which P2 lets a pool skip the callee for its freeze. It returns false if there is none.
func (s *Session) MayBeSkipped() (Span, bool) {
	return Span{From: s.Frozen.From + skipAfter, To: s.Frozen.To + returnsWithin}, s.Frozen.To-s.Frozen.From >= skipAfter
}

// CheckFrozen checks that a pool gave no new call to a frozen worker while another worker answered pings. Calls by key or by
// name stay with their worker. A call under a concurrency limit is not judged, since it may have waited for the thaw.
func (j *Judge) CheckFrozen(inv *Invocation) {
	c := inv.Call
	p := c.Procedure
	frozen := inv.Registration.Callee.Frozen
	isFree := (p.Invoke == "roundrobin" || p.Invoke == "random") && c.Addressee == nil && (!p.ByKey || c.Key == "")
	isNew := c.Life.From > frozen.From+skippedWithin && c.Life.From < frozen.To-j.Slack && len(inv.earlier) == 0
	if !isFree || !isNew {
		return
	}
	routed := Span{From: c.Life.From, To: c.Life.From + j.Slack}
	answers := func(r *Registration) bool {
		skipped, mayBe := r.Callee.MayBeSkipped()
		return r.Concurrency == 0 && (!mayBe || !skipped.Overlaps(routed)) && j.reaches(c, r, routed) && !appliesTo(j.Avoided, inv, r)
	}
	if slices.ContainsFunc(p.Registrations, answers) && !j.delayed(routed, c.Caller) {
		j.failf("P2", "frozen", "the call went to a frozen worker, although another one answered pings: %v", c)
	}
}
