package servicetest

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// ProbeTime is the longest time from World.Probe until all calls have their answers. It exceeds the declared hold of
// the procedures.
const ProbeTime = 12 * time.Second

// failedReleaseWait is the documented time for which a release waits after it has taken over and failed.
const failedReleaseWait = 20 * time.Second

// judgeSameInstance checks that edits alone move no procedure to another instance.
func (w *World) judgeSameInstance(uri string, i *instance) {
	first := cmp.Or(w.servedBy[uri], i)
	w.servedBy[uri] = first
	for _, other := range w.servedBy {
		w.severalActive = w.severalActive || other != first
	}
	if w.scenario.Kind == Edits && !w.scenario.editsInvoke && first != i && !w.severalActive && !w.hadRefusal && len(w.servedBy) == len(procedures) {
		w.driver.Failf("(moved) an edit has moved %s from %v to %v", uri, first, i)
	}
}

// Restarting reports whether an instance is still stopping after SIGTERM, or ended too recently to have regained its role. That can
// take longer than Quiet: its handlers may wait for held calls, or it has failed and must wait before it replaces an incomplete
// instance again. The driver then waits for Quiet once more before it calls Probe.
func (w *World) Restarting() bool {
	for _, i := range w.instances {
		if i.stopping {
			return true
		}
	}
	if w.scenario.hasIncomplete() && w.failedAt > 0 && w.driver.Now()-w.failedAt < failedReleaseWait {
		return true
	}
	return w.driver.Now()-w.stoppedAt < Quiet/2
}

// Probe calls each procedure once, for Judge. Call it after the period Quiet.
func (w *World) Probe() {
	w.driver.Logf("PROBE")
	for _, uri := range procedures {
		w.probes[uri] = &call{uri: uri}
		w.send(w.callers[0], w.probes[uri], func() {})
	}
}

// Answered reports whether all calls have ended.
func (w *World) Answered() bool { return len(w.open) == 0 }

// Judge checks the final state of the services. Call it after Probe, when all calls are answered or ProbeTime has passed.
func (w *World) Judge() {
	for _, c := range slices.SortedFunc(maps.Keys(w.open), func(a, b *call) int { return cmp.Compare(a.sent, b.sent) }) {
		w.driver.Failf("P5: %v has no answer", c)
	}
	for _, p := range w.scenario.programs {
		if w.instances[p.name].isRefused() && w.declared.hasOneElection(p.uris) {
			w.driver.Failf("(at rest) the state of %s is refused, although its procedures have one election", p.name)
		}
	}
	if w.scenario.hasIncomplete() && slices.ContainsFunc(slices.Collect(maps.Values(w.instances)), (*instance).isRefused) {
		return // the instances with all procedures cannot serve
	}
	for _, name := range w.declared.services() {
		w.judgeAtRest(w.declared.proceduresOf(name))
	}
	for i, uri := range procedures {
		home := w.declared.homes[i]
		switch {
		case !w.declared.elects(home):
			w.judgeUnelected(uri)
		case home == wampProcedure:
			w.judgeAtRest([]string{uri})
		}
	}
}

// judgeUnelected checks that a procedure without an election is served, and that no job runs for it.
func (w *World) judgeUnelected(uri string) {
	probe := w.probes[uri]
	if probe.failure != "" || len(w.jobsOf(uri)) > 0 {
		w.driver.Failf("(at rest) %s has no election, %d jobs run for it, and its call ends in %q", uri, len(w.jobsOf(uri)), probe.failure)
	}
}

// judgeAtRest checks the final state of procedures that share one election: which instance serves them, in which term,
// and which runs their jobs.
func (w *World) judgeAtRest(uris []string) {
	var fit []string
	for _, p := range w.scenario.programs {
		if p.name != w.declared.drained && w.instances[p.name].has(uris) {
			fit = append(fit, p.name)
		}
	}
	stable := w.stableJobRunner(uris, fit)
	first := w.probes[uris[0]]
	for _, uri := range uris {
		probe := w.probes[uri]
		switch {
		case probe.failure != "":
			w.driver.Failf("(at rest) %v ends in %s; the instances %v can serve", probe, probe.failure, fit)
		case w.declared.pool() && probe.instance == w.declared.drained:
			w.driver.Failf("(at rest) the drained instance %s serves %s", probe.instance, uri)
		case w.declared.pool():
		case !slices.Contains(fit, probe.instance):
			w.driver.Failf("(at rest) %s serves %s, and not one of %v", probe.instance, uri, fit)
		case probe.term == 0 || probe.instance != first.instance || probe.term != first.term:
			w.driver.Failf("(at rest) %s serves %s in term %d, and %s serves %s in term %d",
				probe.instance, uri, probe.term, first.instance, first.uri, first.term)
		}
		switch {
		case !slices.Contains(w.scenario.jobs, uri):
		case stable == nil:
			w.judgeJobAtRest(probe, fit)
		case stable.has([]string{uri}):
			w.judgeJobAtRest(probe, []string{stable.name})
		case len(w.jobsOf(uri)) > 0:
			w.driver.Failf("(at rest) the job of %s runs, although %v has the lease and lacks that procedure", uri, stable)
		}
	}
}

// stableJobRunner returns the instance that may keep the job of a pool although it lacks procedures, or nil. That is so if a
// switchover has chosen it, or if only the canary has all procedures: a canary does not get the job for having more. It is
// also so for the renamed release after pools were joined under a prefix. Each release then lacks a procedure that the other
// serves, and both may have run a job.
func (w *World) stableJobRunner(uris, fit []string) *instance {
	if !w.declared.pool() {
		return nil
	}
	onlyCanaryIsFit := slices.Equal(fit, []string{w.declared.canary})
	joins := func(next step) bool {
		return next.what == "merge" || next.what == "move" || next.what == "into a service"
	}
	joinedUnderPrefix := w.declared.byPattern && len(uris) == len(procedures) && slices.ContainsFunc(w.scenario.steps, joins)
	for _, uri := range uris {
		for _, j := range w.jobsOf(uri) {
			name := j.instance.name
			mayKeep := name == w.switchedTo || onlyCanaryIsFit && name != w.declared.canary || joinedUnderPrefix && name == "renamed"
			if name != w.declared.drained && mayKeep {
				return j.instance
			}
		}
	}
	return nil
}

// judgeJobAtRest checks that exactly one of the instances in fit runs the job of a procedure. Unless all instances
// serve calls, that instance must also have answered the probe call, in the same term.
func (w *World) judgeJobAtRest(probe *call, fit []string) {
	jobs := w.jobsOf(probe.uri)
	if serving := w.instances[probe.instance]; len(jobs) == 0 && serving != nil && serving.isRefused() {
		return
	}
	if len(jobs) != 1 {
		w.driver.Failf("(at rest) %d instances run the job of %s, want 1", len(jobs), probe.uri)
		return
	}
	j := jobs[0]
	if !slices.Contains(fit, j.instance.name) {
		w.driver.Failf("(at rest) %s runs the job of %s, and not one of %v", j.instance.name, probe.uri, fit)
	}
	if !w.declared.pool() && (j.instance.name != probe.instance || j.work.Term != probe.term) {
		w.driver.Failf("(at rest) %s serves %s in term %d, beside %v", probe.instance, probe.uri, probe.term, j.work)
	}
}

// jobsOf returns the running jobs of a procedure.
func (w *World) jobsOf(uri string) (running []*job) {
	for _, p := range w.scenario.programs {
		j := w.instances[p.name].jobOf(uri)
		if j != nil && j.runs() {
			running = append(running, j)
		}
	}
	return running
}
