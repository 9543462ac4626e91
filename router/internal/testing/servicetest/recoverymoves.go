package servicetest

import (
	"cmp"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
)

// The active instance of a service, and the job of a pool, move only for a reason that docs/failover.md names. Clients see a move
// when another session gets a call or begins the job. The routers have decided on it at some time since the last work of the old
// session, so a reason counts if it held at any moment of that time, at any router.

// These constants repeat values that the manual documents.
const (
	probation       = 5 * time.Second
	maxFailbackWait = 15 * time.Minute
	// stableAfter is how long an instance or a job must work for its earlier failures to be forgotten.
	stableAfter = 5 * time.Minute
	// movingFailure is the number of consecutive failures after which a job moves to another instance.
	movingFailure = 3
)

// same and higher name the results of cmp.Compare for two ranks.
const same, higher = 0, 1

// service holds the clients' observations of one WampService or WampProcedure.
type service struct {
	// uri is one of the service's procedures.
	uri string
	// settings points to the service's fields in the latest manifest.
	*settings
	// active is the session that got the most recent work, or nil before any work. activeSince is when that session became active.
	active      *member
	activeSince time.Duration
	// since is the earliest time at which routers can have decided to replace active.
	since time.Duration
	// term is the term of the most recent work, and largestTerm is the largest term of any work.
	term, largestTerm uint64
	// formerlyActive has all sessions that have been active.
	formerlyActive []*member
	// possiblyElected has the sessions that may have been active without any work: the successors of switchovers, and the sessions
	// of a pool while a missing permission stopped its job.
	possiblyElected []*member
	// crashes counts, by instance name, the crashes in a row while the instance was active and nothing else happened.
	crashes map[string]int
	// ejections counts how often a session was replaced only for an ejection. Routers lose that count in a reconnect.
	ejections map[*member]int
	// callsDue is the time from which calls must get results, and jobDue is the time from which the job must run.
	callsDue, jobDue time.Duration
}

func (s *service) hasStaleTerm() bool { return s.home != plainProcedure && s.term < s.largestTerm }

// hasAllOf reports whether m has all procedures of s that other has.
func (s *service) hasAllOf(m, other *member) bool {
	return s.uri == secondURI || !slices.ContainsFunc(other.program.uris, func(uri string) bool { return !slices.Contains(m.program.uris, uri) })
}

func (w *RecoveryWorld) serviceOf(uri string) *service {
	return w.services[slices.IndexFunc(w.services, func(s *service) bool { return s.settings == w.declared.settingsOf(uri) })]
}

func (w *RecoveryWorld) noteWork(m *member, work *judge.Work) {
	s := w.serviceOf(work.Procedure)
	startsPoolJob := w.Scenario.first.pool() && work.Life.From == w.driver.Now()
	// Only the job shows whom a pool has elected, and elections go on while a missing permission stops the job.
	if startsPoolJob && w.mayLackPermission(s, s.since) {
		for _, other := range w.members {
			if other.open || other.endedAt > s.since {
				s.possiblyElected = append(s.possiblyElected, other)
			}
		}
	}
	// A pool's job that keeps failing has to move, so its next start is judged even in the same session.
	isOverdue := startsPoolJob && m.jobs[0].failures >= movingFailure
	if s.active != nil && (s.active != m || isOverdue) {
		w.judgeMove(s, m)
	}
	if s.active != m {
		s.active = m
		s.activeSince = w.driver.Now()
		s.formerlyActive = append(s.formerlyActive, m)
	}
	s.since = w.driver.Now() - inTransit
	s.term = work.Term
	s.largestTerm = max(s.largestTerm, work.Term)
}

// noteEnd extends the deadlines for the waits that follow the end of a session, and counts a crash of the active instance.
func (w *RecoveryWorld) noteEnd(m *member) {
	w.extendDeadlines(0)
	for _, s := range w.services {
		// A lease may have been granted to m just before it ended, so allow the job to wait until that lease expires.
		if slices.Contains(w.Scenario.jobs, s.uri) && (s.active == nil || s.active.job() == nil) {
			w.allowLeaseExpiry(s)
		}
		// Count the crash only if m was certainly active. Clients cannot know that if another instance was allowed to
		// replace m.
		mayReplace := func(other *member) bool { return other != m && other.open && w.mayReplace(s, other) }
		if m != s.active || w.mayBeReplacedByAny(s) || len(w.switchoversOf(s, s.since)) > 0 || slices.ContainsFunc(w.members, mayReplace) {
			continue
		}
		if w.driver.Now()-s.activeSince > stableAfter-slack {
			s.crashes[m.name+m.suffix] = 0
		}
		if m.crashed && m.hungAt == 0 && !w.Scenario.first.pool() {
			s.crashes[m.name+m.suffix]++
		}
	}
}

// judgeMove checks the move from the active instance of s to another session.
func (w *RecoveryWorld) judgeMove(s *service, to *member) {
	from := s.active
	// A third instance may have been active in between without getting any work. It has since ended, or has yielded to an instance
	// that is newer under the policy last, or preferred in another version of the manifest or at the end of a split. Or it had a
	// reason to take over, and the other routers then lost contact with its router.
	hasReplaced := func(m *member) bool {
		mayFailBack := w.wasEdited(s.since) || w.wasAffected(m, s.since, RouterIsCutOff, RouterPauses)
		hasYielded := m.open && (m.stopping || w.isNewer(s, to, m) || (mayFailBack && w.mayRank(s, to, m, higher)))
		wasLost := m.open && w.wasAffected(m, s.since, RouterIsCutOff, RouterPauses) && w.hasReasonToReplace(s, m)
		return m != from && (m == to || m.endedAt > s.since || hasYielded || wasLost) && w.mayReplace(s, m)
	}
	from.hadToYield = false
	switchovers := w.switchoversOf(s, s.since)
	switch {
	case w.mayBeReplacedByAny(s):
	case slices.ContainsFunc(w.members, hasReplaced):
		w.Stats["replacement"]++
	case len(switchovers) > 0:
		// Beside another reason, the switchover may have started from an instance that clients have not seen at work.
		mayReplace := func(m *member) bool { return m != from && m.open && w.mayReplace(s, m) }
		if len(switchovers) == 1 && w.serviceOf(switchovers[0].uri) == s && !w.mustYield(s) && !slices.ContainsFunc(w.members, mayReplace) {
			s.since = min(s.since, switchovers[0].orderedAt) // routers choose the successor when they get the order
			w.judgeSuccessor(s, to)
		}
	case w.mustYield(s):
		w.Stats["take-over"]++
		from.hadToYield = s.drained != from.name && !w.wasEdited(s.since)
		w.judgeSuccessor(s, to)
		if from.open && !from.stopping && from.hungAt > s.since && from.hadToYield {
			s.ejections[from]++
		}
	case !w.mayLoseByReconnect(s, to):
		w.failf("(moved) %v replaces %v for %s, although the manual names no reason for that; it has run for %v, and a failback would wait for %v",
			to, from, s.uri, w.driver.Now()-to.startedAt, w.failbackWait(s, to))
	}
}

// mayBeReplacedByAny reports whether any instance is a valid successor of the active one. That is the case after a loss of
// permissions, and if the active instance's router was paused or cut off, so that each side has chosen from its own instances.
func (w *RecoveryWorld) mayBeReplacedByAny(s *service) bool {
	isMerging := s.home == plainProcedure && w.wasDisrupted(s.since) // without an election, each router uses the callees that it knows
	return w.wasAffected(s.active, s.since, RouterPauses, RouterIsCutOff) || isMerging || w.mayLackPermission(s, s.since)
}

// mustYield reports whether the active instance has ended, is drained or ejected, or has a job that keeps failing.
// An instance whose router restarts must yield unless routers wait for its return.
func (w *RecoveryWorld) mustYield(s *service) bool {
	m := s.active
	isDrained := w.anyManifest(s.since, func(v *manifest) bool { return v.settingsOf(s.uri).drained == m.name })
	isEjected := m.hungAt > 0 && s.ejection > 0 && m.hungAt+w.handoverTime() > s.since
	losesJob := m.keepsFailing(s)
	// A router that is killed while the returned instance still waits for its old lease counts as lost.
	outlastsRouter := slices.Contains(w.Scenario.jobs, s.uri) && s.leaseDuration+maxLeaseMargin > GracePeriod
	isNotAwaited := w.wasAffected(m, s.since, RouterRestarts) && (s.returnWithin == 0 || outlastsRouter || !w.hasActiveInstance(s.uri))
	return m.crashed || m.stopping || isDrained || isEjected || losesJob || isNotAwaited || w.wasAffected(m, s.since, RouterCrashes)
}

// keepsFailing reports whether the job of m belongs to s, and has failed often enough to move.
func (m *member) keepsFailing(s *service) bool {
	j := m.jobOf(s.uri)
	return j != nil && j.failures >= movingFailure
}

// mayLoseByReconnect reports whether an active instance that reconnects may lose the service to a standby, although routers wait
// for its return. Routers forget some of their state in a reconnect. That is allowed to matter in three situations: after an
// edit, beside a renamed release, and for the count in service.ejections.
func (w *RecoveryWorld) mayLoseByReconnect(s *service, to *member) bool {
	isRenamed := !s.hasAllOf(s.active, to) && !s.hasAllOf(to, s.active)
	// An edit of the service's procedures takes effect with a new term, which waits for open streams.
	listsOthers := func(v *manifest) bool { return v.listsFuture != w.declared.listsFuture }
	isEditPending := s.uri == mainURI && w.Stats["stream"] > 0 && w.anyManifest(s.since-w.handoverTime(), listsOthers)
	return w.wasAffected(s.active, s.since, RouterRestarts) && (isRenamed || isEditPending || w.wasEdited(s.since))
}

// mayReplace reports whether m may replace an active instance that is healthy.
func (w *RecoveryWorld) mayReplace(s *service, m *member) bool {
	isBeyondSplit := w.wasAffected(m, s.since, RouterIsCutOff, RouterPauses) // each side of a split has an active instance
	return isBeyondSplit || w.hasReasonToReplace(s, m)
}

// hasReasonToReplace reports whether the router of a healthy active instance may hand over to m.
func (w *RecoveryWorld) hasReasonToReplace(s *service, m *member) bool {
	active := s.active
	restores := func(uri string) bool {
		serves := func(f *member) bool { return slices.Contains(f.program.uris, uri) }
		wasServed := slices.ContainsFunc(s.formerlyActive, serves) || slices.ContainsFunc(s.possiblyElected, serves)
		isListed := w.byList && uri != addedProcedure
		return s.uri == mainURI && (wasServed || isListed) && !slices.Contains(active.program.uris, uri)
	}
	hasReconnected := m.startedAt == active.startedAt
	hasMore := !s.hasAllOf(active, m) && w.hasWaited(m, probation)
	failsBack := s.home != plainProcedure && w.mayRank(s, m, active, higher) && w.hasWaited(m, w.failbackWait(s, m))
	// In a pool only the job moves, so the successor need not have all procedures.
	isComplete := s.hasAllOf(m, active) || w.Scenario.first.pool()
	return hasReconnected || slices.ContainsFunc(m.program.uris, restores) || (isComplete && (hasMore || w.isNewer(s, m, active) || failsBack))
}

// isNewer reports whether the policy last lets m replace other.
func (w *RecoveryWorld) isNewer(s *service, m, other *member) bool {
	return w.Scenario.first.invoke == "last" && max(m.joinedAt, m.registeredAt) > other.startedAt-inTransit && w.mayRank(s, m, other, same)
}

// mayRank reports whether, in some recent version of the manifest, the rank of m compares to the rank of other as order
// says.
func (w *RecoveryWorld) mayRank(s *service, m, other *member, order int) bool {
	return w.anyManifest(s.since, func(v *manifest) bool {
		return cmp.Compare(v.settingsOf(s.uri).rank(m.name), v.settingsOf(s.uri).rank(other.name)) == order
	})
}

// hasWaited reports whether m has run for a time, by the clock of the fastest router.
func (w *RecoveryWorld) hasWaited(m *member, d time.Duration) bool {
	return w.driver.Now()-m.startedAt >= d/100*99
}

// failbackWait returns how long m must at least be healthy before a failback.
func (w *RecoveryWorld) failbackWait(s *service, m *member) time.Duration {
	wait := s.failbackAfter
	for range s.crashes[m.name+m.suffix] - 1 {
		wait = max(wait, min(2*wait, maxFailbackWait))
	}
	return wait
}

// judgeSuccessor checks that the successor of a lost or yielding instance was not wrongly chosen ahead of the healthy
// instance.
func (w *RecoveryWorld) judgeSuccessor(s *service, to *member) {
	healthy := w.latest[w.healthy]
	// Any fault of a router may hide the healthy instance from the other routers, except a crash that has not disconnected it.
	hasReconnected := healthy.joinedAt > healthy.startedAt+inTransit || !healthy.open
	mayHide := func(d disruption) bool { return d.until > s.since && (d.fault != RouterCrashes || hasReconnected) }
	// An instance that has just handed over is no standby until its router has seen the successor become active.
	isHandingOver := len(s.formerlyActive) > 1 && s.formerlyActive[len(s.formerlyActive)-2] == healthy && s.active.crashed && s.active.endedAt < s.activeSince+inTransit
	if to == healthy || s.active == healthy || isHandingOver || !s.hasAllOf(healthy, to) || slices.ContainsFunc(w.disruptions, mayHide) || w.wasEdited(s.since) {
		return
	}
	hasEnded := func(m *member) bool { return m != s.active && (m.endedAt > s.since || (m.open && m.stopping)) }
	// A process that restarts within milliseconds is already a standby when the routers choose the successor.
	hasRestartedLater := to.name == s.active.name && to.startedAt > s.active.endedAt+inTransit
	fillsOwnVacancy := hasRestartedLater && !slices.ContainsFunc(w.members, hasEnded) && w.Scenario.first.invoke != "last"
	switch {
	case !s.hasAllOf(to, healthy) && s.hasAllOf(healthy, s.active):
		w.failf("(passed over) %v takes over %s, although %v has more of its procedures", to, s.uri, healthy)
	case s.rank(to.name) > s.rank(w.healthy):
		if fillsOwnVacancy && !w.Scenario.first.pool() && !w.hasWaited(to, w.failbackWait(s, to)) {
			w.failf("(early failback) %v takes over %s again right after its restart, want a wait of %v", to, s.uri, w.failbackWait(s, to))
		}
	case w.mayBeDemoted(s, healthy):
	case w.Scenario.first.pool() && s.active.crashed && s.active.endedAt < s.activeSince+inTransit && s.rank(to.name) == s.rank(w.healthy):
		// The group of the instance that runs the job wins ties. Routers have not exchanged the changed ranks yet.
	case s.rank(to.name) < s.rank(w.healthy), !w.mayPrecede(s, to, healthy):
		w.failf("(passed over) %v takes over %s ahead of %v", to, s.uri, healthy)
	}
}

// mayBeDemoted reports whether m may come last because the instances of its entry of prefer have failed three times.
func (w *RecoveryWorld) mayBeDemoted(s *service, m *member) bool {
	failed := slices.DeleteFunc(slices.Clone(w.members), func(other *member) bool {
		return s.rank(other.name) != s.rank(m.name) || (!other.crashed && other.hungAt == 0)
	})
	return s.rank(m.name) > 0 && len(failed) >= 3
}

// mayPrecede reports whether the policy may choose m rather than other. A process that reconnects may keep its position or lose it.
// An instance that was replaced twice because of an ejection comes last, and so does a worker whose job has kept failing.
func (w *RecoveryWorld) mayPrecede(s *service, m, other *member) bool {
	switch {
	case w.Scenario.first.invoke == "single":
		return true
	case s.ejections[m] >= 2 && s.rank(m.name) == 0:
		return false
	case w.Scenario.first.invoke == "last":
		return max(m.joinedAt, m.registeredAt) > other.startedAt-inTransit
	case w.Scenario.first.pool() && m.hadToYield && m.jobs[0].failures >= movingFailure:
		return m.jobs[0].due < max(other.joinedAt, other.registeredAt)+inTransit
	}
	// For a minute after the loss of a router, a restart under the same name counts as a reconnect.
	mayKeepPosition := !w.renames && s.returnWithin > 0 && w.wasDisrupted(m.startedAt-time.Minute)
	return m.startedAt < max(other.joinedAt, other.registeredAt)+inTransit || mayKeepPosition
}

// isFailbackDue reports whether the healthy instance has to replace the active one because it is preferred.
func (w *RecoveryWorld) isFailbackDue(s *service) bool {
	healthy := w.latest[w.healthy]
	hasWaited := w.driver.Now() > max(healthy.joinedAt, w.calmAt)+s.failbackAfter*101/100
	isHeldOff := w.Stats["stream"] > 0 || len(w.switchoversOf(s, healthy.startedAt)) > 0 || !s.hasAllOf(healthy, s.active)
	return s.rank(healthy.name) > s.rank(s.active.name) && hasWaited && !isHeldOff
}

// isReleaseDue reports whether m has to replace the active instance because m has more procedures. It returns false once the release
// has failed, because its probation is then longer than the test can wait.
func (w *RecoveryWorld) isReleaseDue(s *service, m *member) bool {
	hasFailed := func(m *member) bool {
		return slices.Contains(m.program.uris, addedProcedure) && (!m.open || w.defects[m.name] != "" || m.hungAt > 0)
	}
	isFit := m.open && m.name != s.drained && len(w.switchoversOf(s, m.startedAt)) == 0
	return isFit && w.Scenario.hasStandbys() && s.hasAllOf(m, s.active) && !s.hasAllOf(s.active, m) && !slices.ContainsFunc(w.members, hasFailed)
}
