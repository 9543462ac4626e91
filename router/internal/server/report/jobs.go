package report

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// askingPause is the longest time between two answers to a session that keeps asking for a lease. A router answers
	// after a fifth of the longest leaseDuration.
	askingPause = 15 * time.Second
	// refusedPause is that time for a session whose requests are refused.
	refusedPause = 5 * time.Second
)

// Jobs follows the calls about leases of the sessions here, to find jobs that fail or run nowhere.
//
// Only the router of the holder sees a short lease. So each router tells the others which leases were released, and
// a job counts as running nowhere only if all routers do so.
type Jobs struct {
	mu sync.Mutex
	// accepted has the jobs whose requests name a lease, and refused the last request of a session that named none.
	accepted map[jobKey]*job
	refused  map[wamp.ID]*refusedJob
	// released are the leases that were released here since takeReleased.
	released map[cluster.ProcedureKey]bool
	// ran is when the lease of a subject was last known to be held. It has the subjects of accepted.
	ran map[view.Subject]time.Time
	// complete reports that all other routers tell of their releases.
	complete bool
	// gaps has the recent gaps of the jobs here, by the procedure of their lease.
	gaps map[cluster.ProcedureKey][]view.Reading
}

type jobKey struct {
	session   wamp.ID
	procedure cluster.ProcedureKey
}

type job struct {
	// waiting is since when the session has asked without getting the lease. It is zero while it has the lease.
	waiting, last time.Time
	failures      view.Repeats
	// readings are those of the last call. The slice is replaced, never changed.
	readings []contract.Reading
}

type refusedJob struct {
	procedure   cluster.ProcedureKey
	since, last time.Time
}

// NewJobs returns an empty Jobs.
func NewJobs() *Jobs {
	return &Jobs{
		accepted: map[jobKey]*job{},
		refused:  map[wamp.ID]*refusedJob{},
		released: map[cluster.ProcedureKey]bool{},
		gaps:     map[cluster.ProcedureKey][]view.Reading{},
	}
}

// Note adds an event. It never blocks for long.
func (j *Jobs) Note(e contract.JobEvent) {
	now := time.Now()
	key := jobKey{e.Session, cluster.ProcedureKey{Realm: e.Realm, Match: e.Match, URI: e.URI}}
	if e.Kind == contract.JobReads {
		j.noteReadings(key, e.Readings)
		return
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	known := j.accepted[key]
	switch {
	case e.Kind == contract.JobRefused:
		j.noteRefusal(key, now)
	case e.Kind == contract.JobHolds || e.Kind == contract.JobWaits:
		if known == nil {
			known = &job{}
			j.accepted[key] = known
		}
		known.noteAnswer(e.Kind == contract.JobHolds, now)
		delete(j.refused, e.Session)
	case known == nil: // any client may make these calls, for any URI
	case e.Kind == contract.JobFailed:
		known.failures.Add("", now, view.MaxJobPause)
	case known.waiting.IsZero():
		j.released[key.procedure] = true
	}
}

func (j *job) noteAnswer(held bool, now time.Time) {
	switch {
	case held:
		j.waiting = time.Time{}
	case j.waiting.IsZero() || now.Sub(j.last) > askingPause:
		j.waiting = now
	}
	j.last = now
}

func (j *Jobs) noteRefusal(key jobKey, now time.Time) {
	delete(j.accepted, key)
	known := j.refused[key.session]
	if known == nil || now.Sub(known.last) > refusedPause {
		known = &refusedJob{since: now}
		j.refused[key.session] = known
	}
	known.procedure = key.procedure
	known.last = now
}

// takeReleased returns the leases that were released here since its last call.
func (j *Jobs) takeReleased() []cluster.ProcedureKey {
	j.mu.Lock()
	defer j.mu.Unlock()
	released := slices.Collect(maps.Keys(j.released))
	clear(j.released)
	return released
}

// noteRan notes that the leases of subjects have just been held.
func (j *Jobs) noteRan(subjects []view.Subject) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, subject := range subjects {
		if _, wanted := j.ran[subject]; wanted {
			j.ran[subject] = time.Now()
		}
	}
}

func (j *Jobs) setComplete(complete bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.complete = complete
}

// current returns copies of the jobs, and forgets those whose sessions have stopped asking.
func (j *Jobs) current(now time.Time) (map[jobKey]job, map[wamp.ID]refusedJob) {
	j.mu.Lock()
	defer j.mu.Unlock()
	maps.DeleteFunc(j.accepted, func(_ jobKey, one *job) bool { return now.Sub(one.last) > view.MaxJobPause })
	maps.DeleteFunc(j.refused, func(_ wamp.ID, one *refusedJob) bool { return now.Sub(one.last) > refusedPause })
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

// find returns the problems of the jobs. It holds no lock of Jobs while it asks the cluster, whose answers call Note.
func (j *Jobs) find(r *Reporter) []view.Problem {
	now := time.Now()
	accepted, refused := j.current(now)
	var found []view.Problem
	waiting := map[view.Subject]jobKey{} // the job that has waited longest
	held := map[view.Subject]bool{}
	for key, one := range accepted {
		subject, declared := r.subjectOf(key.procedure)
		instance, connected := r.instanceName(key.session)
		if !declared || !connected {
			continue
		}
		one.failures.Instance = instance
		found = append(found, view.JudgeJobFailures(subject, &one.failures, now)...)
		if one.waiting.IsZero() || now.Sub(one.last) > askingPause {
			continue
		}
		longest, known := waiting[subject]
		if !known {
			held[subject] = r.leaseIsHeld(subject, key.procedure)
		}
		if !known || one.waiting.Before(accepted[longest].waiting) {
			waiting[subject] = key
		}
	}
	for subject, ran := range j.idleSubjects(held, now) {
		if one := accepted[waiting[subject]]; now.Sub(one.waiting) >= view.JobAbsentAfter {
			instance, _ := r.instanceName(waiting[subject].session)
			found = append(found, view.JobWithoutLease(subject, instance, ran))
		}
	}
	return append(found, r.ofRefusedJobs(refused)...)
}

// leaseIsHeld reports whether a session has the lease that a procedure stands for. The procedures of a pool follow no
// election, so only the key of their service finds it.
func (r *Reporter) leaseIsHeld(subject view.Subject, procedure cluster.ProcedureKey) bool {
	node := r.realms.Node
	if subject.Service != "" && node.LeaseOf(registry.ServiceKey(subject.Realm, subject.Service)).Session != 0 {
		return true
	}
	return node.LeaseOf(procedure).Session != 0
}

// idleSubjects notes whether the leases that sessions here wait for are held. It returns those that nobody has held for
// view.JobAbsentAfter, with the time of their last holder.
func (j *Jobs) idleSubjects(held map[view.Subject]bool, now time.Time) map[view.Subject]time.Time {
	j.mu.Lock()
	defer j.mu.Unlock()
	ran := make(map[view.Subject]time.Time, len(held))
	idle := map[view.Subject]time.Time{}
	for subject, isHeld := range held {
		last, known := j.ran[subject]
		if isHeld || !known || !j.complete {
			last = now
		}
		ran[subject] = last
		if now.Sub(last) >= view.JobAbsentAfter {
			idle[subject] = last
		}
	}
	j.ran = ran
	return idle
}

// ofRefusedJobs returns the problems of the callees whose requests are refused. Those of other clients do not count.
func (r *Reporter) ofRefusedJobs(refused map[wamp.ID]refusedJob) (found []view.Problem) {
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

// instanceName returns the name of a session here, and reports whether it is connected.
func (r *Reporter) instanceName(id wamp.ID) (string, bool) {
	s, _, _, connected := r.realms.Session(id)
	if !connected {
		return "", false
	}
	return cmp.Or(s.Identity.Instance, s.Identity.AuthID, "session "+strconv.FormatUint(uint64(id), 10)), true
}
