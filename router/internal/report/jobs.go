package report

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/meta"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// leaseRequestInterval is the longest time between two answers to a session that keeps requesting a lease. A router
	// answers each request within a fifth of the longest leaseDuration.
	leaseRequestInterval = 15 * time.Second
	// refusedRequestInterval is the longest time between two refused lease requests of a session that keeps trying.
	refusedRequestInterval = 5 * time.Second
)

// Jobs tracks the lease requests of this router's sessions, to find jobs that fail or run in no instance.
//
// A lease that is held only briefly is seen only by the holder's router. So each router tells the others which leases were
// released.
type Jobs struct {
	mu sync.Mutex
	// accepted holds the jobs whose lease requests are valid. refused holds the last refused lease request of each session.
	accepted map[jobKey]*job
	refused  map[wamp.ID]*refusedJob
	// released is the set of leases that this router's sessions have released since the last takeReleased.
	released map[registry.ProcedureKey]bool
	// lastHeld maps each service or procedure whose lease a local session waits for to the last time at which that lease was
	// known to be held.
	lastHeld map[view.Subject]time.Time
	// eventGaps holds the recent reports that a background job may have missed events, keyed by the procedure whose lease
	// the job uses.
	eventGaps     map[registry.ProcedureKey][]view.JobProgress
	stateFailures map[stateFailureKey]view.FailureSeries
}

type jobKey struct {
	session   wamp.ID
	procedure registry.ProcedureKey
}

type job struct {
	// waitingSince is when the session began to wait for the lease, or zero while it holds the lease. lastAnswerAt is when
	// the router last answered its lease request.
	waitingSince, lastAnswerAt time.Time
	failures                   view.FailureSeries
	// topicProgress is the job's progress in each topic, as of its last lease request. The slice is replaced, never modified.
	topicProgress []meta.TopicProgress
}

type refusedJob struct {
	procedure   registry.ProcedureKey
	since, last time.Time
}

// NewJobs returns an empty Jobs.
func NewJobs() *Jobs {
	return &Jobs{
		accepted:      map[jobKey]*job{},
		refused:       map[wamp.ID]*refusedJob{},
		released:      map[registry.ProcedureKey]bool{},
		eventGaps:     map[registry.ProcedureKey][]view.JobProgress{},
		stateFailures: map[stateFailureKey]view.FailureSeries{},
	}
}

// Note records an event of a job, such as a granted or released lease. It never blocks for long.
func (j *Jobs) Note(e meta.JobEvent) {
	now := time.Now()
	key := jobKey{e.Session, registry.ProcedureKey{Realm: e.Realm, Match: e.Match, URI: e.URI}}
	if e.Kind == meta.JobReportsProgress {
		j.noteProgress(key, e.Readings)
		return
	}
	if kind, ofState := stateFailureKinds[e.Kind]; ofState {
		j.noteStateFailure(stateFailureKey{key.procedure, kind}, e.Instance, now)
		return
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	known := j.accepted[key]
	switch {
	case e.Kind == meta.JobRefused:
		j.noteRefusal(key, now)
	case e.Kind == meta.JobHoldsLease || e.Kind == meta.JobAwaitsLease:
		if known == nil {
			known = &job{}
			j.accepted[key] = known
		}
		known.noteAnswer(e.Kind == meta.JobHoldsLease, now)
		delete(j.refused, e.Session)
	case known == nil: // ignore a job without a valid lease request: any client can report a release or failure for any URI
	case e.Kind == meta.JobFailed:
		known.failures.Add("", now, view.MaxJobPause)
	case known.waitingSince.IsZero():
		j.released[key.procedure] = true
	}
}

func (j *job) noteAnswer(held bool, now time.Time) {
	switch {
	case held:
		j.waitingSince = time.Time{}
	case j.waitingSince.IsZero() || now.Sub(j.lastAnswerAt) > leaseRequestInterval:
		j.waitingSince = now
	}
	j.lastAnswerAt = now
}

func (j *Jobs) noteRefusal(key jobKey, now time.Time) {
	delete(j.accepted, key)
	known := j.refused[key.session]
	if known == nil || now.Sub(known.last) > refusedRequestInterval {
		known = &refusedJob{since: now}
		j.refused[key.session] = known
	}
	known.procedure = key.procedure
	known.last = now
}

// takeReleased returns the leases that this router's sessions have released since the previous call.
func (j *Jobs) takeReleased() []registry.ProcedureKey {
	j.mu.Lock()
	defer j.mu.Unlock()
	released := slices.Collect(maps.Keys(j.released))
	clear(j.released)
	return released
}

// recordLeasesHeld records that the leases of the given services or procedures were held until just now.
func (j *Jobs) recordLeasesHeld(subjects []view.Subject) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, subject := range subjects {
		if _, wanted := j.lastHeld[subject]; wanted {
			j.lastHeld[subject] = time.Now()
		}
	}
}

// current returns copies of the accepted jobs, and of the jobs whose lease requests have been refused for
// view.JobAbsentAfter. It forgets jobs whose sessions have stopped requesting the lease.
func (j *Jobs) current(now time.Time) (map[jobKey]job, map[wamp.ID]refusedJob) {
	j.mu.Lock()
	defer j.mu.Unlock()
	maps.DeleteFunc(j.accepted, func(_ jobKey, one *job) bool { return now.Sub(one.lastAnswerAt) > view.MaxJobPause })
	maps.DeleteFunc(j.refused, func(_ wamp.ID, one *refusedJob) bool { return now.Sub(one.last) > refusedRequestInterval })
	accepted := make(map[jobKey]job, len(j.accepted))
	for key, one := range j.accepted {
		accepted[key] = *one
	}
	refused := map[wamp.ID]refusedJob{}
	for session, one := range j.refused {
		if one.last.Sub(one.since) >= view.JobAbsentAfter {
			refused[session] = *one
		}
	}
	return accepted, refused
}

// find returns the problems of jobs that fail or do not run. It does not hold j.mu while it queries the cluster node,
// because the node calls Note when it answers lease requests.
func (j *Jobs) find(r *Reporter) []view.Problem {
	now := time.Now()
	accepted, refused := j.current(now)
	found := j.stateProblems(r, now)
	waiting := map[view.Subject]jobKey{} // for each service or procedure, the job that has waited longest for the lease
	held := map[view.Subject]bool{}
	for key, one := range accepted {
		subject, declared := r.subjectOf(key.procedure)
		instance, connected := r.instanceName(key.session)
		if !declared || !connected {
			continue
		}
		one.failures.Instance = instance
		found = append(found, view.EvaluateJobFailures(subject, &one.failures, now)...)
		if one.waitingSince.IsZero() || now.Sub(one.lastAnswerAt) > leaseRequestInterval {
			continue
		}
		longest, known := waiting[subject]
		if !known {
			held[subject] = r.leaseIsHeld(subject, key.procedure)
		}
		if !known || one.waitingSince.Before(accepted[longest].waitingSince) {
			waiting[subject] = key
		}
	}
	for subject, ran := range j.unheldLeases(held, now) {
		if one := accepted[waiting[subject]]; now.Sub(one.waitingSince) >= view.JobAbsentAfter {
			instance, _ := r.instanceName(waiting[subject].session)
			found = append(found, view.JobWithoutLease(subject, instance, ran))
		}
	}
	return append(found, r.refusedJobProblems(refused)...)
}

// leaseIsHeld reports whether any session holds the lease of procedure or of its service. In a service whose instances share
// the calls, procedures have no active instance, so the lease is found only under the key of the service.
func (r *Reporter) leaseIsHeld(subject view.Subject, procedure registry.ProcedureKey) bool {
	node := r.realms.Node
	if subject.Service != "" && node.LeaseOf(registry.ServiceKey(subject.Realm, subject.Service)).Session != 0 {
		return true
	}
	return node.LeaseOf(procedure).Session != 0
}

// unheldLeases returns the services and procedures whose lease has had no holder for view.JobAbsentAfter, each with the time
// at which it was last held. held says, for each lease that a local session waits for, whether it is held now.
func (j *Jobs) unheldLeases(held map[view.Subject]bool, now time.Time) map[view.Subject]time.Time {
	j.mu.Lock()
	defer j.mu.Unlock()
	ran := make(map[view.Subject]time.Time, len(held))
	idle := map[view.Subject]time.Time{}
	for subject, isHeld := range held {
		last, known := j.lastHeld[subject]
		if isHeld || !known {
			last = now
		}
		ran[subject] = last
		if now.Sub(last) >= view.JobAbsentAfter {
			idle[subject] = last
		}
	}
	j.lastHeld = ran
	return idle
}

// refusedJobProblems returns a problem for each of the given sessions, whose lease requests keep being refused. It skips
// sessions that are not callees of the procedure that they named.
func (r *Reporter) refusedJobProblems(refused map[wamp.ID]refusedJob) (found []view.Problem) {
	for session, one := range refused {
		info, _ := r.realms.Node.Procedure(one.procedure)
		instance, connected := r.instanceName(session)
		if !connected || !slices.ContainsFunc(info.Callees, func(c registry.CalleeInfo) bool { return c.Session == session }) {
			continue
		}
		subject, declared := r.subjectOf(one.procedure)
		if !declared {
			subject = view.Subject{Realm: one.procedure.Realm}
		}
		found = append(found, view.JobRefused(subject, instance, one.procedure.URI, one.since))
	}
	return found
}

// instanceName returns the instance name, or else the authid, of a session at this router, and reports whether the session
// is connected.
func (r *Reporter) instanceName(id wamp.ID) (string, bool) {
	s, _, _, connected := r.realms.Session(id)
	if !connected {
		return "", false
	}
	return cmp.Or(s.Identity.Instance, s.Identity.AuthID, "session "+strconv.FormatUint(uint64(id), 10)), true
}
