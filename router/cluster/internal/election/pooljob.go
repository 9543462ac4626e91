package election

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// The holder of a pool is elected only to run the job. The packages release the lease of a job that has failed, and ask for
// it again after a pause that doubles. So a holder that has stopped asking ends its candidacy, and is the last in line when
// it asks again.

// jobPause is how long the holder of a pool may be without the lease between two runs of its job. It exceeds the pause after
// which the packages restart a job that has returned.
const jobPause = 1500 * time.Millisecond

// poolJob is the part of a seat that tells whether the holder of a pool uses its tenure.
type poolJob struct {
	// term is the last one in which the holder was seen with the lease.
	term uint64
	// idleSince is since when the holder has had neither the lease nor a request for it, or zero.
	idleSince time.Time
}

// neglectsJob reports whether the holder of a pool keeps the job from another candidate without running it.
func (m *Machine) neglectsJob(c *candidate) bool {
	job := &c.poolJob
	if m.ownLease(c) != nil {
		job.term = c.next.Term
	}
	if c.phase != Active || !m.isPool(c.key) || m.isOutdated(c) || m.ownLease(c) != nil || len(c.requests) > 0 {
		job.idleSince = noTime
		return false
	}
	if job.idleSince.IsZero() {
		job.idleSince = m.now
	}
	pause := jobPause
	if job.term != c.next.Term { // a callee that polls has yet to learn that the lease is free
		pause = max(pause, leaseDuration(c.settings))
	}
	if m.now.Sub(job.idleSince) < pause {
		m.wakeAt(c, job.idleSince.Add(pause))
		return false
	}
	return c.list.Best(func(e *registry.Entry) bool { return e != c.entry }) != nil
}

// standInPool makes a callee a candidate for the job of its pool. One that has given the job up gets the last place, or two
// workers in which the job fails would pass it between them.
func (m *Machine) standInPool(key Key, callee *registry.Entry) {
	var place uint64
	s := m.session(callee.Session)
	if _, neglected := s.neglected[key]; neglected {
		place = max(callee.Stamp, m.list(key).LatestPlace()+1)
		delete(s.neglected, key)
	}
	m.stand(key, callee, place)
}

// noteJobRunner remembers the holder of a pool, which may be nil. Its group decides between equal shares; see rankByShare.
func (m *Machine) noteJobRunner(el *election, holder *registry.Entry) {
	if holder == nil || holder.Left() {
		return
	}
	runner := m.nameOf(holder.Session)
	traffic := m.table.Declaration(el.key).Traffic
	el.allDue = el.allDue || groupOf(traffic, &runner) != groupOf(traffic, el.jobRunner)
	el.jobRunner = &runner
}
