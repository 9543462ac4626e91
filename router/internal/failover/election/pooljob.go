package election

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// In a pool (a load-balanced service), an instance is elected only to run the background job. When a job fails, the client
// libraries release the lease, and request it again with exponential back-off. So an elected instance that has stopped
// requesting the lease is removed from the election, and is last in line when it requests the lease again.

// jobPause is how long the elected instance of a load-balanced service may be without the lease between two runs of its
// background job. It exceeds the pause after which the client libraries restart a job that has returned.
const jobPause = 1500 * time.Millisecond

// poolJob tracks whether the instance elected to run the background job of a load-balanced service is actually running it.
type poolJob struct {
	// term is the last term in which the elected instance was seen with the lease.
	term uint64
	// idleSince is since when the elected instance has neither held nor requested the lease, or zero.
	idleSince time.Time
}

// hasAbandonedJob reports whether c, elected to run the background job of a load-balanced service, has neither held nor
// requested the lease for too long, while another candidate could run the job.
func (m *Machine) hasAbandonedJob(c *candidate) bool {
	job := &c.poolJob
	if m.ownLease(c) != nil {
		job.term = c.next.Term
	}
	if c.phase != Active || !m.isPool(c.key) || m.hasOutdatedScope(c) || m.ownLease(c) != nil || len(c.requests) > 0 {
		job.idleSince = noTime
		return false
	}
	if job.idleSince.IsZero() {
		job.idleSince = m.now
	}
	pause := jobPause
	// Wait longer if the callee has not held the job's lease since it was elected. It may be polling for the lease, and need
	// time to learn that the lease is free.
	if job.term != c.next.Term {
		pause = max(pause, leaseDuration(c.settings))
	}
	if m.now.Sub(job.idleSince) < pause {
		m.wakeAt(c, job.idleSince.Add(pause))
		return false
	}
	return c.list.Best(func(e *registry.Entry) bool { return e != c.entry }) != nil
}

// joinPoolElection makes callee a candidate to run the background job of its load-balanced service. If it was elected before
// and stopped running the job, it is ranked behind all other candidates. Otherwise two callees in which the job fails would
// be elected in turn forever.
func (m *Machine) joinPoolElection(key Key, callee *registry.Entry) {
	var position uint64
	s := m.session(callee.Session)
	if _, neglected := s.abandonedJobs[key]; neglected {
		position = max(callee.Stamp, m.list(key).LatestPlace()+1)
		delete(s.abandonedJobs, key)
	}
	m.ensureCandidacy(key, callee, position)
}

// noteJobRunner remembers holder, if it is not nil, as the instance that runs the background job of a load-balanced service.
// When rankByShare ranks the candidates for the job, it prefers holder's spec.traffic group to other groups with the same
// percentage.
func (m *Machine) noteJobRunner(el *election, holder *registry.Entry) {
	if holder == nil || holder.Left() {
		return
	}
	runner := m.nameOf(holder.Session)
	traffic := m.table.Declaration(el.key).Traffic
	el.allDue = el.allDue || trafficGroupOf(traffic, &runner) != trafficGroupOf(traffic, el.jobRunner)
	el.jobRunner = &runner
}
