package servicetest

import (
	"slices"
	"time"
)

// A healthy instance gets the work of a crash loop if two rules of docs/handovers.md hold:
//
//   - Calls and the job go on, except while the lease of a crashed instance runs out, or a failed job pauses.
//   - A faulty instance gets the work only while the manual puts it ahead of the healthy one.

// These are the manual's figures.
const (
	maxLeaseMargin  = 500 * time.Millisecond
	maxFailbackWait = 15 * time.Minute
	// stableAfter is how long an instance or a job must work for its earlier failures to be forgotten.
	stableAfter = 5 * time.Minute
	// movingFailure is the failure in a row after which the job of a pool moves.
	movingFailure = 3
)

// slack covers callInterval, a job that finishes, and a REGISTER that is repeated.
const slack = 1500 * time.Millisecond

// progress is the state of the first rule.
type progress struct {
	// callsDue and jobDue are from when on a result and a running job are due.
	callsDue, jobDue time.Duration
	// lastJob is the job that began last, or nil.
	lastJob *job
}

func (w *CrashLoopWorld) failf(format string, args ...any) {
	w.driver.Failf(format+"; %v", append(args, w.loop)...)
}

func (w *CrashLoopWorld) noteAnswer(c *call) {
	if c.failure == "" {
		w.callsDue = max(w.callsDue, w.driver.Now())
	}
}

// allowForCrash postpones the work that a crash may delay. The grant of a lease may be on its way to the instance.
func (w *CrashLoopWorld) allowForCrash(i *instance) {
	now := w.driver.Now()
	w.callsDue = max(w.callsDue, now)
	if w.lastJob == nil || w.lastJob.runs() && w.lastJob.instance != i {
		return
	}
	expiry := now + w.loop.leaseDuration + min(w.loop.leaseDuration/10, maxLeaseMargin)
	w.jobDue = max(w.jobDue, expiry)
	if !w.world.declared.pool() {
		w.callsDue = max(w.callsDue, expiry)
	}
}

// allowForPause postpones the job after it has failed.
func (w *CrashLoopWorld) allowForPause(pause time.Duration) {
	w.jobDue = max(w.jobDue, w.driver.Now()+pause)
}

func (w *CrashLoopWorld) judgeProgress() {
	now := w.driver.Now()
	if len(w.loop.Scenario.jobs) == 0 || len(w.world.jobsOf(procedures[0])) > 0 {
		w.jobDue = max(w.jobDue, now)
	}
	if now > w.callsDue+slack {
		w.failf("(outage) no call has succeeded, although one was due at %v", w.callsDue)
	}
	if now > w.jobDue+slack {
		w.failf("(outage) no job runs, although it was due at %v", w.jobDue)
	}
}

// turns is the state of the second rule. In a pool, only the job counts as work.
type turns struct {
	// worker is the session that got work last, first at turnBegan. It is nil before any work.
	worker    *instance
	turnBegan time.Duration
	// crashes are those since about the last work.
	crashes []crash
	// failures counts the crashes in a row of each active instance, by name.
	failures map[string]int
}

type crash struct {
	session *instance
	at      time.Duration
}

func (w *CrashLoopWorld) noteCrash(i *instance) {
	now := w.driver.Now()
	w.crashes = append(w.crashes, crash{i, now})
	// Clients cannot tell whether an instance that another one may replace was still active.
	if i != w.worker || w.hasRival(i, func(own, other int) bool { return other > own }) {
		return
	}
	if now-w.turnBegan > stableAfter-Warmup-slack {
		w.failures[i.name] = 0
	}
	w.failures[i.name]++
}

// hasRival reports whether the rank of another instance is in a relation to that of i.
func (w *CrashLoopWorld) hasRival(i *instance, related func(own, other int) bool) bool {
	return slices.ContainsFunc(w.loop.Scenario.programs, func(p program) bool {
		return p.name != i.name && related(w.loop.rank(i.name), w.loop.rank(p.name))
	})
}

// judgeTurn checks that a session may get work.
func (w *CrashLoopWorld) judgeTurn(i *instance) {
	now := w.driver.Now()
	healthy := w.world.instances[healthyName]
	if w.loop.rank(i.name) < w.loop.rank(healthyName) && now > w.startedAt[healthy]+w.loop.failbackAfter+slack {
		w.failf("(no failback) %v still gets work", i)
	}
	switch {
	case w.worker == nil, w.worker == i:
	case i == healthy:
		w.Stats.TakeOvers++
	case w.loop.rank(i.name) > w.loop.rank(healthyName):
		w.judgePreferred(i)
	case w.loop.rank(i.name) < w.loop.rank(healthyName), !w.precedes(i, healthy):
		w.failf("(passed over) %v takes over ahead of %v", i, healthy)
	}
	if w.worker != i {
		w.worker = i
		w.turnBegan = now
	}
	w.crashes = slices.DeleteFunc(w.crashes, func(c crash) bool { return c.at < now-inTransit })
}

// precedes reports whether the policy may choose one session rather than another.
func (w *CrashLoopWorld) precedes(a, b *instance) bool {
	switch w.loop.Scenario.invoke {
	case "single":
		return true
	case "last":
		return w.startedAt[a] > w.startedAt[b]
	}
	return w.startedAt[a] < w.startedAt[b]
}

// judgePreferred checks a take-over by a preferred instance. That is a failback, unless the instance fills a vacancy that is
// not its own, or is the newest among equals.
func (w *CrashLoopWorld) judgePreferred(i *instance) {
	fillsVacancy := slices.ContainsFunc(w.crashes, func(c crash) bool { return c.session != w.worker || c.session.name != i.name })
	isNewest := w.loop.Scenario.invoke == "last" && w.hasRival(i, func(own, other int) bool { return other == own })
	if fillsVacancy || isNewest {
		return
	}
	w.Stats.Failbacks++
	wait := w.loop.failbackAfter
	for range w.failures[i.name] - 1 {
		wait = max(wait, min(2*wait, maxFailbackWait))
	}
	if age := w.driver.Now() - w.startedAt[i]; age < wait {
		w.failf("(early failback) %v takes over after %v and %d failures, want %v", i, age, w.failures[i.name], wait)
	}
}

// judgeMove checks that a pool's job does not stay with a worker in which it keeps failing, or return to it.
func (w *CrashLoopWorld) judgeMove(j *job) {
	if w.world.declared.pool() && j.failures >= movingFailure {
		w.failf("(stuck job) %v runs the job again after %d failures in a row", j.instance, j.failures)
	}
}
