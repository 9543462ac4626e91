package session

import (
	"strings"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Job identifies a background job by the URI or registration id whose lease it requests. The zero value means no job.
type Job struct {
	uri string
	id  uint64
}

// JobOf returns the job that a call of a lease procedure names, in its first argument or in the keyword argument
// "registration".
func JobOf(p wamp.Payload) Job {
	named, _ := wamp.Dict{Format: p.Format, Raw: p.Kwargs}.Get("registration")
	arguments, ok := wamp.Value{Format: p.Format, Raw: p.Args}.Elements()
	if ok {
		for first := range arguments {
			named = first
			break
		}
	}
	uri, _ := named.Str()
	id, _ := named.Uint()
	return Job{uri: strings.Clone(uri), id: id}
}

// RunningJobs is the set of a session's background jobs whose last lease request succeeded. It only distinguishes a renewal
// from a first request, and does not decide who gets the lease. It is safe for concurrent use.
type RunningJobs struct {
	mu   sync.Mutex
	jobs map[Job]struct{}
	// renewalDue is the time by which the router expects to have read the next lease request.
	renewalDue time.Time
}

// Set records whether a job has the lease.
func (r *RunningJobs) Set(job Job, runs bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !runs || job == (Job{}) {
		delete(r.jobs, job)
		return
	}
	if r.jobs == nil {
		r.jobs = map[Job]struct{}{}
	}
	r.jobs[job] = struct{}{}
}

// Has reports whether a job has the lease. r may be nil.
func (r *RunningJobs) Has(job Job) bool {
	if r == nil {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	_, runs := r.jobs[job]
	return runs
}

// NoteAnswer records that a request for a lease of the given duration has just been answered. A running job sends its next
// request at once, so that request is due within a tenth of duration.
func (r *RunningJobs) NoteAnswer(duration time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.renewalDue = time.Now().Add(duration / 10)
}

// RenewalOverdue reports whether a job holds a lease and its next renewal request should have been read by now. r may be
// nil.
func (r *RunningJobs) RenewalOverdue() bool {
	if r == nil {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.jobs) > 0 && time.Now().After(r.renewalDue)
}
