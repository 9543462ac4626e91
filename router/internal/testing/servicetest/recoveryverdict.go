package servicetest

import (
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
)

// These rules hold at all times:
//
//   - While a healthy instance is active, short calls are answered and the job runs. They wait for at most maxWait.
//   - A failback to the healthy instance takes place when it is due.
//   - Once finishWithin has passed at rest, the active instance has the largest term, even if a stream is open.
//   - P8 holds, in the scenarios that have had none of its exceptions.
//
// The two rules of P9 in docs/guarantees.md hold at the end of a round:
//
//   - Within a bound after the disturbances of a round, calls are answered, the job runs, and each switchover and drain has ended.
//   - When all is undone, no callee is barred, and only a declaration makes a procedure exclusive. The driver checks the timers.

// These constants repeat values that the manual documents.
const (
	// maxWait is how long a handover may hold back a short call or the job while a long call is open.
	maxWait        = 3 * time.Second
	maxLeaseMargin = 500 * time.Millisecond
	// maxJobPause is the longest pause after a job has failed.
	maxJobPause = 30 * time.Second
)

const (
	// slack is the margin that is added to deadlines. It allows for callInterval, for a job to finish, and for a
	// repeated REGISTER.
	slack = 1500 * time.Millisecond
	// steadyTime is how long a procedure must have been served, or a job must have run, without a failure.
	steadyTime = time.Second
	// turnsPerDefect is how often a faulty instance may become active. By then a failbackAfter of 0 has grown to a minute.
	turnsPerDefect = 8
	// arrivalGap is the time after the start of a stream during which short calls of its procedure may be paused.
	arrivalGap = 10 * time.Second
)

// probe has the outcomes of the calls of one procedure.
type probe struct {
	// answeredAt is when a short call last had a result.
	answeredAt time.Duration
	// servedSince is when the current unbroken series of results from undrained instances began. It is 0 if the last call broke the
	// series. servedAt is when the last answered call was sent.
	servedSince, servedAt time.Duration
	// streamedAt is when a stream was last opened, or 0.
	streamedAt time.Duration
}

func (w *RecoveryWorld) noteAnswer(c *call) {
	p := w.probes[c.uri]
	if c.failure == "" {
		p.answeredAt = w.driver.Now()
	}
	switch {
	case c.failure != "" || c.instance == w.declared.settingsOf(c.uri).drained:
		p.servedSince = 0
	case p.servedSince == 0:
		p.servedSince = w.driver.Now()
	}
	p.servedAt = c.sent
}

// finishWithin returns the longer finishWithin of the two declarations. The handovers of one session wait for each other.
func (w *RecoveryWorld) finishWithin() time.Duration {
	return max(w.declared.main.finishWithin, w.declared.second.finishWithin)
}

// handoverTime returns how long one change of the active instance may take. Long calls, the job and the remaining calls each get
// finishWithin.
func (w *RecoveryWorld) handoverTime() time.Duration {
	timeOf := func(s settings) time.Duration {
		return 3*s.finishWithin + s.leaseDuration + s.ejection + 2*hangTimeout + slack
	}
	return max(timeOf(w.declared.main), timeOf(w.declared.second))
}

// bound returns the time within which the service must recover from a round's disturbances. It allows for consecutive
// handovers, and for the backoff of a failed job.
func (w *RecoveryWorld) bound() time.Duration {
	return time.Duration(2+turnsPerDefect*len(w.defects))*w.handoverTime() + maxJobPause
}

// extendDeadlines allows the calls and the job of both declarations to wait for d from now.
func (w *RecoveryWorld) extendDeadlines(d time.Duration) {
	for _, s := range w.services {
		s.callsDue = max(s.callsDue, w.driver.Now()+d)
		s.jobDue = max(s.jobDue, s.callsDue)
	}
}

// allowLeaseExpiry allows the job of s to wait until a lease granted now would expire. The calls may wait as long, if s is not a pool.
func (w *RecoveryWorld) allowLeaseExpiry(s *service) {
	expiry := w.driver.Now() + s.leaseDuration + min(s.leaseDuration/10, maxLeaseMargin)
	s.jobDue = max(s.jobDue, expiry)
	if !w.Scenario.first.pool() {
		s.callsDue = max(s.callsDue, expiry)
	}
}

func (w *RecoveryWorld) keepJudging() {
	now := w.driver.Now()
	w.watchMembers()
	for _, s := range w.services {
		// There may be no healthy active instance now, so extend the deadlines.
		if w.wasDisrupted(now) || w.mayLackPermission(s, now) {
			s.callsDue = max(s.callsDue, now)
			w.allowLeaseExpiry(s)
		}
		// A fault or an edit may reset the routers' crash counts, so reset the expected counts too.
		if w.wasDisrupted(now-callInterval) || w.wasEdited(now-callInterval) {
			clear(s.crashes)
		}
		// With single, a split can revoke the active instance's registration. New calls then wait for its open calls.
		if w.wasDisrupted(now) && w.Scenario.first.invoke == "single" && s.active != nil && s.active.open && !s.active.has([]string{s.uri}) {
			w.extendDeadlines(w.finishWithin())
		}
		w.judgeWaits(s)
	}
	for _, uri := range w.Scenario.programs[0].uris {
		w.judgeShortCalls(uri)
	}
	unmet := w.unmetProgress()
	if unmet == "" && w.round > recoveryRounds {
		unmet = w.leftover()
	}
	switch {
	case unmet == "" && now > w.restsUntil:
		w.beginRound()
	case unmet == "":
		w.progressAt = now
	case now > max(w.calmAt, w.progressAt)+w.bound():
		w.failf("P9: %s, %v after the last disturbance", unmet, w.bound())
	}
	if !w.Done() {
		w.driver.After(callInterval, w.keepJudging)
	}
}

// allowedWait returns how long a handover may hold back a short call or the job. The promise is maxWait. The judge demands less
// while there is nothing to wait for: no stream, and no edit of a pool's traffic that has reached only some routers.
func (w *RecoveryWorld) allowedWait() time.Duration {
	if w.Stats["stream"] > 0 || (w.Scenario.first.pool() && w.wasEdited(w.driver.Now()-callInterval)) {
		return maxWait + callInterval
	}
	return slack
}

// isServed reports whether the active instance has a procedure. The release that has renamed revocableURI lacks it.
func (w *RecoveryWorld) isServed(uri string) bool {
	active := w.serviceOf(uri).active
	return w.Scenario.first.pool() || active == nil || slices.Contains(active.program.uris, uri)
}

// judgeShortCalls checks that short calls are answered, unless long calls of their procedure keep arriving.
func (w *RecoveryWorld) judgeShortCalls(uri string) {
	p := w.probes[uri]
	mayBePaused := p.streamedAt > 0 && p.streamedAt+arrivalGap > p.answeredAt
	w.await("(waiting call) no short call has had a result from "+uri, w.isServed(uri) && !mayBePaused, max(p.answeredAt, w.serviceOf(uri).callsDue), w.allowedWait())
}

// judgeWaits checks that the job, a failback and a new term come in time.
func (w *RecoveryWorld) judgeWaits(s *service) {
	if s.active == nil {
		return
	}
	lacksJob := slices.Contains(w.Scenario.jobs, s.uri) && s.active.job() == nil
	w.await("(waiting job) no job runs for "+s.uri, lacksJob, s.jobDue, w.allowedWait())
	w.await("(no failback) the healthy instance has not taken over "+s.uri, w.isFailbackDue(s), s.jobDue, slack)
	w.await("(stale term) the active instance lacks the largest term of "+s.uri, s.hasStaleTerm(), max(s.jobDue, w.calmAt), w.finishWithin()+slack)
}

// await fails the test if a state lasts for longer than limit. The time before excusedUntil does not count.
func (w *RecoveryWorld) await(state string, lasts bool, excusedUntil, limit time.Duration) {
	now := w.driver.Now()
	if !lasts || w.waits[state] == 0 {
		w.waits[state] = now
	}
	waited := now - max(w.waits[state], excusedUntil)
	if waited > limit {
		w.failf("%s for %v, want at most %v", state, waited, limit)
	}
}

// judgeOverlap fails the test for a violation of guarantee P8, unless the scenario has had one of its exceptions: a
// hung handler, a long call, a switchover or a router fault.
func (w *RecoveryWorld) judgeOverlap(v judge.Violation) {
	if len(w.disruptions)+w.Stats["hang"]+w.Stats["stream"]+w.Stats["switchover"] == 0 {
		w.failf("%v", v)
	}
}

// mayBeBarred reports whether routers may bar the instances under manifest m, because the visitors' role may register procedures of
// the service that workerRole may not.
func (w *RecoveryWorld) mayBeBarred(m *manifest) bool {
	lacksListed := m.listsFuture || (m.revokes && w.byList)
	lacksRegistered := slices.Contains(w.visited, debugURI) && !m.permitsPrefix
	return lacksRegistered || (lacksListed && len(w.visited) > 0)
}

// mayLackPermission reports whether the instances of s may have been barred, or have lost a procedure, since a time.
func (w *RecoveryWorld) mayLackPermission(s *service, since time.Duration) bool {
	return s.uri == mainURI && w.anyManifest(since, func(m *manifest) bool { return m.revokes || w.mayBeBarred(m) })
}

// keepsTakingOver reports whether a faulty instance may become active again and again. P9 allows that with last and single.
// Beside a release with an added procedure, the instance that never fails is not healthy in the sense of P9.
func (w *RecoveryWorld) keepsTakingOver(uri string) bool {
	s := w.declared.settingsOf(uri)
	for name, d := range w.defects {
		isNewest := w.Scenario.first.invoke == "last" && s.rank(name) >= s.rank(w.healthy)
		hasMore := uri != secondURI && slices.Contains(w.latest[name].next, addedProcedure)
		if d != jobFails && (hasMore || (d != hangs && (isNewest || w.Scenario.first.invoke == "single"))) {
			return true
		}
	}
	return false
}

// unmetProgress describes what the service still lacks to have recovered (the first rule of guarantee P9), or returns
// "".
func (w *RecoveryWorld) unmetProgress() string {
	now := w.driver.Now()
	for _, uri := range w.Scenario.programs[0].uris {
		p := w.probes[uri]
		isForbidden := (uri != secondURI && w.mayBeBarred(&w.declared)) || (uri == revocableURI && w.declared.revokes)
		isSteady := p.servedSince > 0 && p.servedAt >= max(p.servedSince, w.calmAt)+steadyTime
		if !isSteady && !isForbidden && w.isServed(uri) && !w.keepsTakingOver(uri) {
			return "(outage) no undrained instance serves " + uri
		}
	}
	for _, s := range w.services {
		switch {
		case s.active == nil || w.mayLackPermission(s, now) || w.keepsTakingOver(s.uri):
		case slices.Contains(w.Scenario.jobs, s.uri) && !w.runsJobSteadily(s):
			return "(no job) no undrained instance keeps running the job"
		case s.hasStaleTerm():
			return "(stale term) the active instance lacks the largest term of " + s.uri
		case slices.ContainsFunc(w.members, func(m *member) bool { return w.isReleaseDue(s, m) }):
			return fmt.Sprintf("(no release) a standby with more procedures has not replaced %v", s.active)
		}
	}
	switch {
	case slices.ContainsFunc(w.switchovers, func(o *switchover) bool { return o.until == judge.Forever }):
		return "(stuck switchover) a switchover has no answer"
	case now < w.calmAt:
		return "a disturbance lasts"
	}
	return ""
}

// runsJobSteadily reports whether an undrained instance has run the job for steadyTime. A failing job moves only within a
// pool, or to a standby with all procedures of the active instance.
func (w *RecoveryWorld) runsJobSteadily(s *service) bool {
	canMove := w.Scenario.first.pool() || (w.Scenario.hasStandbys() && s.hasAllOf(w.latest[w.healthy], s.active))
	if w.defects[s.active.name] == jobFails && !canMove {
		return true
	}
	j := s.active.job()
	return j != nil && w.driver.Now() > j.work.Life.From+steadyTime && s.active.name != s.drained
}

// leftover describes state that the routers still keep after its cause was undone (the second rule of guarantee P9), or
// returns "".
func (w *RecoveryWorld) leftover() string {
	for _, s := range w.services {
		exclusive, barred := w.driver.Marks(s.uri)
		switch {
		case barred:
			return fmt.Sprintf("(leftover) a callee of %s is barred", s.uri)
		case exclusive && !s.exclusive:
			return fmt.Sprintf("(leftover) %s is exclusive", s.uri)
		}
	}
	return ""
}
