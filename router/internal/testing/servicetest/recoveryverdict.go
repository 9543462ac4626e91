package servicetest

import (
	"fmt"
	"slices"
	"time"
)

// A Recovery is judged by the two rules of P9 in docs/guarantees.md:
//
//   - Within a bound after the disturbances of a round, calls are answered, the job runs, and each switchover and drain has ended.
//   - When all is undone, no callee is barred, and only a declaration makes a procedure exclusive. The driver checks the timers.

const (
	// steadyTime is how long a procedure must have been served without a failure.
	steadyTime = time.Second
	// turnsPerDefect is how often a faulty instance may become active. By then a failbackAfter of 0 has grown to a minute.
	turnsPerDefect = 8
)

// bound returns the time within which a round has to end.
func (w *RecoveryWorld) bound() time.Duration {
	var handover time.Duration
	for _, s := range []settings{w.declared.main, w.declared.second} {
		// Long calls, the job and the remaining calls each get finishWithin.
		handover = max(handover, 3*s.finishWithin+s.leaseDuration+s.ejection+2*hangTimeout+slack)
	}
	// One handover may be in progress when the next becomes due.
	return time.Duration(2+turnsPerDefect*len(w.defects))*handover + steadyTime
}

func (w *RecoveryWorld) noteAnswer(c *call) {
	if c.failure != "" || c.instance == w.declared.settingsOf(c.uri).drained {
		delete(w.servedSince, c.uri)
		return
	}
	if w.servedSince[c.uri] == 0 {
		w.servedSince[c.uri] = w.driver.Now()
	}
	w.servedAt[c.uri] = c.sent
}

func (w *RecoveryWorld) keepJudging() {
	unmet := w.unmetProgress()
	if unmet == "" && w.round > recoveryRounds {
		unmet = w.leftover()
	}
	switch {
	case unmet == "":
		w.beginRound()
	case w.driver.Now() > w.calmAt+w.bound():
		w.driver.Failf("P9: %s, %v after %v", unmet, w.bound(), w)
	}
	if !w.Done() {
		w.driver.After(callInterval, w.keepJudging)
	}
}

// mayBeBarred reports whether the instances may be barred in favor of the visitors' role.
func (w *RecoveryWorld) mayBeBarred() bool {
	lacksListed := w.declared.listsFuture || (w.declared.revokes && w.recovery.byList)
	lacksRegistered := slices.Contains(w.visited, debugURI) && !w.declared.permitsPrefix
	return lacksRegistered || (lacksListed && len(w.visited) > 0)
}

// unmetProgress describes a part of the first rule that does not hold yet, or returns "".
func (w *RecoveryWorld) unmetProgress() string {
	complete := !w.mayBeBarred() && !w.declared.revokes
	due := []string{secondURI}
	if !w.mayBeBarred() {
		due = append(due, mainURI)
	}
	if complete {
		due = append(due, revocableURI)
	}
	for _, uri := range due {
		since, served := w.servedSince[uri]
		if !served || w.servedAt[uri] < max(since, w.calmAt)+steadyTime {
			return fmt.Sprintf("(outage) no undrained instance serves %s", uri)
		}
	}
	isUndrained := func(j *job) bool { return j.instance.name != w.declared.main.drained }
	switch {
	case complete && len(w.recovery.Scenario.jobs) > 0 && !slices.ContainsFunc(w.world.jobsOf(mainURI), isUndrained):
		return "(no job) no undrained instance runs the job"
	case w.switchovers > 0:
		return "(stuck switchover) a switchover has no answer"
	}
	return ""
}

// leftover describes a part of the second rule that does not hold yet, or returns "".
func (w *RecoveryWorld) leftover() string {
	for _, uri := range []string{mainURI, secondURI} {
		exclusive, barred := w.driver.Marks(uri)
		switch {
		case barred:
			return fmt.Sprintf("(leftover) a callee of %s is barred", uri)
		case exclusive && !w.declared.settingsOf(uri).exclusive:
			return fmt.Sprintf("(leftover) %s is exclusive", uri)
		}
	}
	return ""
}
