package failover

import (
	"cmp"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

// gateBound replaces the shorter bounds in the gate, which runs on a busy machine. It is well below the 60 s after which the
// keep-alive would hide a failover that does not work.
const gateBound = 40 * time.Second

// prompt returns the time within which a call has to get its result to count as answered.
func prompt() time.Duration { return testrun.ByLevel[time.Duration](3, 3, 1) * time.Second }

// calm returns how long all calls have to be answered before a fault counts as over. At the level long, that outlasts the 10 s after
// which routers act on a silent callee.
func calm() time.Duration { return testrun.ByLevel[time.Duration](2, 2, 12) * time.Second }

func (w *world) bound(policy string) time.Duration {
	bound := cmp.Or(w.fault.bounds[policy], usualBound)
	if testrun.AtLeast(testrun.Long) {
		return bound
	}
	return max(bound, gateBound)
}

func (w *world) mark() { w.marks = append(w.marks, time.Now()) }

// awaitRecovery waits until the calls of all cells have been answered for a while since the last mark, or until that is overdue.
func (w *world) awaitRecovery() {
	mark := w.marks[len(w.marks)-1]
	unsettled := func(c *cell) bool {
		now := time.Now()
		recovered := c.history.recovery(mark, now, now, prompt()).round.sent
		settled := !recovered.IsZero() && now.Sub(recovered) > calm()+prompt()
		overdue := now.Sub(mark) > w.bound(c.policy)+calm()+prompt()
		return !settled && !overdue
	}
	for slices.ContainsFunc(w.cells, unsettled) {
		time.Sleep(pollInterval)
	}
}

// judge awaits the end of the fault, and fails the test for each cell that has missed its bound or lacks a registration.
func (w *world) judge(times *table) {
	w.awaitRecovery()
	now := time.Now()
	for _, c := range w.cells {
		var longest time.Duration
		for i, mark := range w.marks {
			next := now
			if i+1 < len(w.marks) {
				next = w.marks[i+1]
			}
			longest = max(longest, w.judgeRecovery(c, i, c.history.recovery(mark, next, now, prompt())))
		}
		w.t.Logf("%v: %s", c, formatTime(longest))
		times.add(w.fault.row, c.policy, longest)
	}
	for _, r := range w.runningRouters() {
		testwait.UntilNoError(w.t, testrun.ByLevel(gateBound, gateBound, usualBound), func() error { return w.checkRegistrations(r) })
	}
}

// judgeRecovery returns the time from a mark to a recovery, without the pause of the callee that has then answered.
func (w *world) judgeRecovery(c *cell, step int, r recovery) time.Duration {
	mark := w.marks[step]
	if r.round.sent.IsZero() {
		w.t.Errorf("%v: calls still fail %.0f s after step %d: %v", c, time.Since(mark).Seconds(), step+1, r.problem)
		return never
	}
	took := r.round.answered.Sub(mark) - w.callee(r.round.callee).lastPause(mark, r.round.answered)
	if took > w.bound(c.policy) {
		w.t.Errorf("%v: calls were answered again %s after step %d, want at most %v. Before that: %v",
			c, formatTime(took), step+1, w.bound(c.policy), r.problem)
	}
	return took
}
