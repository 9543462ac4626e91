package election

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/failover/tenure"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file handles the requests of callees for the lease, the time-limited permission to run a service's background job.
// Package tenure decides whether a callee may have the lease.

const (
	// defaultLeaseDuration is how long the lease for a background job lasts if failover.leaseDuration is not set.
	defaultLeaseDuration = 5 * time.Second
	// maxLeaseRequests limits a session's unanswered lease requests for one service or procedure.
	maxLeaseRequests = 16
	// maxJobs limits how many background jobs are tracked per session. A job is named by a procedure URI, and a service with
	// a URI pattern allows any number of them.
	maxJobs = 1024
)

// LeaseRequest is a local session's request to take or renew a lease, the time-limited permission to run the background job
// of Procedure or of its service.
type LeaseRequest struct {
	Procedure Key
	Session   wamp.ID
	// Wait requests a long poll: the answer is delayed until it differs from the previous answer, at most for a fifth of the
	// lease's duration.
	Wait bool
	// Age is how long the request has waited at this router already. The callee counts that time as part of the lease.
	Age time.Duration
	// Token is a secret of the session's process, or "". Ended is the latest term whose jobs that process has stopped. The
	// request releases the leases that the process has taken in earlier sessions, up to that term.
	Token string
	Ended uint64
	// JobFailed is true if a job has failed since the session's last request. A renewal can report that ahead of the release.
	JobFailed bool
}

// LeaseResult answers a LeaseRequest: whether the session may run its background job, in which term and for how long. If
// Error is not nil, the other fields have no meaning.
type LeaseResult struct {
	Error *registry.Error
	// Held is true if the callee holds the lease, for Duration from when it sent the request. Otherwise Term is 0.
	Held     bool
	Term     uint64
	Duration time.Duration
	// Recalled is true if a handover waits for the callee to release the lease.
	Recalled bool
	// Exclusive is true if no other callee can become active while the lease lasts, even if routers or the network fail.
	Exclusive bool
}

// LeaseReply pairs a lease request with its result. The router delivers the result by calling Done with Grant.
type LeaseReply struct {
	Request LeaseRequest
	Grant   LeaseResult
	Done    func(LeaseResult)
}

// leaseState holds a local candidate's pending lease requests and its last renewal.
type leaseState struct {
	requests []*leaseRequest
	// lastGrants maps each running background job to the answer to its last lease request. A job is identified by the
	// procedure in its requests. After a merge of services, a callee can have several jobs in one service, which share the
	// lease.
	lastGrants map[Key]LeaseResult
	// endsAt is the latest time at which the lease expires at the callee. Shortly before, watchExpiry pings the callee to
	// see whether it hangs, and resets endsAt. A renewal request shows that the callee is alive, so it extends endsAt even
	// if it cannot be granted yet for lack of a majority of the routers' votes.
	endsAt time.Time
	// duration is the lease duration of the last renewal.
	duration time.Duration
	// lastLeaseSeenAt is when this replaced instance was last seen to still hold the lease for its background job. The
	// successor cannot become active before the lease ends, so its timeout counts from then.
	lastLeaseSeenAt time.Time
}

// leaseRequest is a LeaseRequest that has not been answered yet.
type leaseRequest struct {
	LeaseRequest
	done              func(LeaseResult)
	duration          time.Duration
	askedAt, answerBy time.Time
	// renewal is the lease renewal made for this request, and renewedAt is its time. Both are zero before the first attempt.
	renewal   tenure.Renewal
	renewedAt time.Time
	// awaitsAcks is true if the answer is due, but other routers have yet to acknowledge the renewal.
	awaitsAcks bool
}

func leaseDuration(settings *registry.Failover) time.Duration {
	if settings == nil {
		return defaultLeaseDuration
	}
	return cmp.Or(settings.LeaseDuration, defaultLeaseDuration)
}

func (m *Machine) refuse(r LeaseRequest, done func(LeaseResult), uri, format string, args ...any) {
	refusal := LeaseResult{Error: &registry.Error{URI: uri, Message: fmt.Sprintf(format, args...)}}
	m.Out.Grants = append(m.Out.Grants, LeaseReply{Request: r, Grant: refusal, Done: done})
}

// leaseCandidate returns the election candidate that the lease request r belongs to, or nil. An instance of a load-balanced
// service becomes a candidate by its first request, so such a service has no election unless it has a background job.
func (m *Machine) leaseCandidate(r LeaseRequest) *candidate {
	if r.Procedure.IsService() {
		return nil
	}
	key, s := m.declaredIn(r.Procedure)
	e := m.list(r.Procedure).FindSession(m.self, r.Session)
	if s != nil && e != nil && !e.Left() && m.isPooled(r.Procedure, e) {
		m.joinPoolElection(key, e)
	}
	return m.find(m.ElectionOf(r.Procedure, r.Session), r.Session)
}

// Lease takes or renews the lease for a background job if r's session is the elected instance. The request is answered once,
// in Out. Two answers in a row that both report the lease as held have the same term, unless the callee has released the
// lease between them.
func (m *Machine) Lease(r LeaseRequest, done func(LeaseResult)) {
	if !r.Procedure.IsService() {
		m.ledger.ReleaseAbandoned(r.Procedure, r.Session, r.Token, r.Ended)
	}
	c := m.leaseCandidate(r)
	switch {
	case c == nil:
		m.refuse(r, done, wamp.ErrNoSuchRegistration, "this session has not registered %q", r.Procedure.URI)
	case (c.list.Open() || (c.declared == nil && !c.key.IsService())) && m.ownLease(c) == nil:
		m.refuse(r, done, wamp.ErrInvalidArgument,
			"%q has no lease: it needs a WampService, or a WampProcedure with failover whose invoke is single, first or last", r.Procedure.URI)
	case len(c.requests) >= maxLeaseRequests:
		m.refuse(r, done, wamp.ErrUnavailable, "%d lease requests of this session have no answer yet", len(c.requests))
	case !m.admitJob(c, r.Procedure):
		m.refuse(r, done, wamp.ErrUnavailable, "this session runs %d jobs, and has not registered %q", len(c.lastGrants), r.Procedure.URI)
	default:
		request := &leaseRequest{LeaseRequest: r, done: done, duration: leaseDuration(c.settings), askedAt: m.now.Add(-r.Age), answerBy: m.now}
		if r.Wait {
			request.answerBy = request.askedAt.Add(request.duration / 5)
		}
		c.requests = append(c.requests, request)
		if s := m.session(r.Session); len(s.jobs) < maxJobs {
			add(&s.jobs, r.Procedure)
		}
		m.noteJobAttempt(c, r.JobFailed)
		m.serveLeaseNow(c)
	}
}

// serveLeaseNow processes c's lease requests at once, unless c's election is waiting in the Machine's work queue. In that
// case only an instance whose background job is running or may start is served at once; any other waits for the queue.
func (m *Machine) serveLeaseNow(c *candidate) {
	switch {
	case !c.election.queued:
		m.serveLease(c)
	case m.hasLeasePriority(c.key, c.entry.Session, c.candidateState):
		m.evaluateActiveNow(c.key, c.entry.Session)
	default:
		m.wakeSession(c.key, c.entry.Session)
	}
}

// hasLeasePriority reports whether a session's background job is running or may start, so that its lease requests bypass the
// Machine's work queue. An outgoing instance that no longer holds the lease gets no priority, since processing its handover
// would delay the lease renewals of other services.
func (m *Machine) hasLeasePriority(key Key, session wamp.ID, s *candidateState) bool {
	return s.phase == Active || (s.phase.isElected() && m.hasLease(key, session))
}

// evaluateActiveNow evaluates an active instance at once, bypassing the work queue, until its published state is up to date and
// its lease requests are served. So a change of many other services cannot make the instance lose its lease.
func (m *Machine) evaluateActiveNow(key Key, session wamp.ID) {
	const maxChanges = 4
	c := m.lookUp(key, session)
	for i := 0; i < maxChanges && c != nil && c.phase.isElected(); i++ {
		list := c.list
		before := c.next
		m.evaluate(c)
		if c.procedure.Callees() == list {
			return
		}
		c = m.lookUp(key, session)
		if c != nil && c.next == before {
			return
		}
	}
}

// Release records that session has stopped the background job named by procedure, and releases the lease when its last job
// has stopped. If the session never requested a lease under that name, all its jobs under the lease end. Pending requests of
// the ended jobs are refused, so that they do not take the lease again.
func (m *Machine) Release(procedure Key, session wamp.ID) {
	elections := []Key{m.ElectionOf(procedure, session)}
	switch {
	// procedure names a whole service. Do not pass such a key to ledger.Overlapping, which would return all elections of the
	// realm.
	case procedure.IsService():
		elections = []Key{procedure}
	case !m.hasLease(elections[0], session):
		for _, t := range m.ledger.Overlapping(procedure, "") {
			elections = append(elections, t.Election())
		}
	}
	named := m.sessions[session].hasRequestedJob(procedure)
	ends := func(job Key) bool { return !named || job == procedure }
	c := m.find(elections[0], session)
	if c != nil {
		m.refuseRequests(c.candidateState, ends)
		maps.DeleteFunc(c.lastGrants, func(job Key, _ LeaseResult) bool { return ends(job) })
	}
	for _, key := range elections {
		m.ledger.Release(tenure.CandidateID{Election: key, Session: session}, ends)
	}
}

// hasRequestedJob reports whether the session has requested a lease for the background job named by procedure. Only maxJobs
// names are stored. Beyond that it returns true for any procedure, because releasing an unknown name would end all of the
// session's jobs under the lease. s may be nil.
func (s *session) hasRequestedJob(procedure Key) bool {
	if s == nil {
		return false
	}
	_, named := s.jobs[procedure]
	return named || (len(s.jobs) == maxJobs && !procedure.IsService())
}

// admitJob enforces the limit of maxJobs background jobs, and reports whether c may request the lease for job. At the limit,
// it first forgets the jobs whose lease has expired. If that frees nothing, a new job must be named after a procedure that c
// has registered.
func (m *Machine) admitJob(c *candidate, job Key) bool {
	if len(c.lastGrants) < maxJobs || c.lastGrants[job].Held {
		return true
	}
	maps.DeleteFunc(c.lastGrants, func(other Key, _ LeaseResult) bool { return !m.ledger.HasJob(c.id(), other) })
	return len(c.lastGrants) < maxJobs || m.list(job).FindSession(m.self, c.entry.Session) != nil
}

// StopJobs asks a session's background jobs to stop, because the router is about to tell the session to reconnect elsewhere.
// It reports whether the session still holds a lease for a job.
func (m *Machine) StopJobs(id wamp.ID) (leased bool) {
	s := m.session(id)
	if !s.jobsMustStop {
		s.jobsMustStop = true
		for _, key := range sortedKeys(s.elections) {
			m.wakeSession(key, id)
		}
	}
	leased, _ = m.LeasesOf(id)
	return leased
}

// LeasesOf reports whether a local session holds any lease, the permission to run a background job. holdsCalls is true if,
// after a failover, calls would wait for such a lease to end. That is so for every lease except that of a load-balanced
// service, whose calls need no election.
func (m *Machine) LeasesOf(session wamp.ID) (leased, holdsCalls bool) {
	s := m.sessions[session]
	if s == nil {
		return false, false
	}
	for key := range s.elections {
		if m.hasLease(key, session) {
			leased = true
			holdsCalls = holdsCalls || !m.isPool(key)
		}
	}
	return leased, holdsCalls
}

// mustStopJob reports whether the active instance c is asked to stop its background job.
func (m *Machine) mustStopJob(c *candidate) bool {
	return c.phase != Active || c.next.Left || m.sessions[c.entry.Session].jobsMustStop
}

// mayLease reports whether the instance c may now take or renew the lease for the background job named by procedure.
func (m *Machine) mayLease(c *candidate, procedure Key) bool {
	last := c.lastGrants[procedure]
	switch {
	case !c.phase.isElected() || c.next.Term == 0 || c.list.Holder() != c.entry:
		return false
	case c.stage != loaded && m.keepers.bySession[c.entry.Session] != nil:
		return false
	case last.Held && last.Term != c.next.Term: // the background job that began in an earlier term has to stop first
		return false
	case !m.mayRunJob(c, procedure):
		return false
	case !m.ledger.MayRenew(c.id()), m.ownLease(c) == nil && m.hasUnelectedCallees(c, procedure):
		return false
	case !m.mustStopJob(c):
		return true
	}
	return m.ownLease(c) != nil && last.Held && !m.isJobStopOverdue(c)
}

// isJobStopOverdue reports whether c's job has missed its deadline to stop for a handover. Its lease is then no longer renewed.
func (m *Machine) isJobStopOverdue(c *candidate) bool {
	switch {
	case c.handoverSince.IsZero():
		return false
	case c.switchover != nil: // a switchover without force fails at its deadline, and the job runs on
		return c.switchover.force && !m.now.Before(c.switchover.deadline)
	}
	return m.now.Sub(c.handoverSince) >= c.finishWithin()
}

// serveLease answers those of c's lease requests whose answers are ready, and watches for the expiry of c's lease.
func (m *Machine) serveLease(c *candidate) {
	c.requests = slices.DeleteFunc(c.requests, func(r *leaseRequest) bool {
		if m.ElectionOf(r.Procedure, r.Session) != c.key {
			// Answer "not held": the procedure has moved to another election. The callee's next lease request goes to that
			// election.
			m.answer(r, LeaseResult{Duration: r.duration})
			return true
		}
		grant, final := m.grant(c, r)
		last := c.lastGrants[r.Procedure]
		r.awaitsAcks = false
		switch {
		case m.now.Before(r.answerBy) && (grant == last || (!grant.Held && !last.Held)):
			m.wakeAt(c, r.answerBy)
			return false
		case !final:
			r.awaitsAcks = true
			m.pollAfter(c, pollInterval)
			return false
		}
		c.recordGrant(r.Procedure, grant)
		m.answer(r, grant)
		return true
	})
	m.watchExpiry(c)
}

// recordGrant stores grant as the answer to the last lease request of a background job, or forgets the job if the lease was
// refused.
func (s *leaseState) recordGrant(job Key, grant LeaseResult) {
	if !grant.Held {
		delete(s.lastGrants, job)
		return
	}
	put(&s.lastGrants, job, grant)
}

func (m *Machine) answer(r *leaseRequest, grant LeaseResult) {
	m.Out.Grants = append(m.Out.Grants, LeaseReply{Request: r.LeaseRequest, Grant: grant, Done: r.done})
}

// refuseRequests answers "not held" to the pending lease requests of the jobs that the predicate selects.
func (m *Machine) refuseRequests(s *candidateState, of func(job Key) bool) {
	s.requests = slices.DeleteFunc(s.requests, func(r *leaseRequest) bool {
		if of(r.Procedure) {
			m.answer(r, LeaseResult{Duration: r.duration})
		}
		return of(r.Procedure)
	})
}

// grant renews c's lease for the request r if that is allowed, and returns the answer for the callee. final is false while
// that answer must not be sent, because other routers have yet to confirm the renewal.
func (m *Machine) grant(c *candidate, r *leaseRequest) (grant LeaseResult, final bool) {
	exclusive := c.list.Exclusive && (!m.isPool(c.key) || m.needsMajority(c.list))
	grant = LeaseResult{Duration: r.duration, Exclusive: exclusive}
	// Do not start a job if its request has waited for half of the lease duration. The callee counts the lease from the time
	// of its request, so the lease would expire before its first renewal.
	if !c.lastGrants[r.Procedure].Held && m.now.Sub(r.askedAt) >= r.duration/2 {
		return grant, true
	}
	// While the instance c waits to regain the votes of a majority of routers, leave its lease request unanswered. A refusal
	// would stop its job, although the votes may return before the current lease expires.
	if m.ledger.Suspended(c.id()) && m.mayRunJob(c, r.Procedure) {
		if r.renewal == (tenure.Renewal{}) {
			c.endsAt = m.now.Add(r.duration) // the callee has asked to renew, so an expiry is no sign that it hangs
		}
		return grant, m.now.Sub(r.askedAt) >= r.duration
	}
	if r.renewal == (tenure.Renewal{}) {
		if !m.mayLease(c, r.Procedure) {
			return grant, true
		}
		c.endsAt = m.now.Add(r.duration)
		c.duration = r.duration
		m.ledger.SetToken(c.id(), r.Token)
		r.renewal = m.ledger.Renew(c.id(), r.Procedure, r.duration)
		r.renewedAt = m.now
	}
	if !m.ledger.IsValid(c.id(), r.renewal) || !m.mayRunJob(c, r.Procedure) {
		return grant, true
	}
	confirmed := m.ledger.Confirmed(c.id(), r.renewal)
	if !confirmed && m.now.Sub(r.renewedAt) >= min(tenure.VoteWait, r.duration/4) {
		r.renewal = tenure.Renewal{} // send the renewal to the other routers again, since a broken connection may have lost it
	}
	if !confirmed && m.now.Sub(r.askedAt) >= r.duration {
		return grant, true
	}
	grant.Held = true
	grant.Term = c.next.Term
	grant.Recalled = m.mustStopJob(c)
	return grant, confirmed
}

func (m *Machine) onLeaseAck(from *registry.Member, ack *tenure.LeaseAck) {
	m.ledger.OnLeaseAck(from, ack)
	el := m.elections[ack.Election]
	if el == nil || el.candidates[ack.Session] == nil {
		return
	}
	s := el.candidates[ack.Session]
	if !slices.ContainsFunc(s.requests, func(r *leaseRequest) bool { return r.renewal != tenure.Renewal{} && r.awaitsAcks }) {
		return
	}
	c := m.lookUp(ack.Election, ack.Session)
	if c != nil {
		m.serveLeaseNow(c)
	}
}

// watchExpiry pings the active instance c shortly before its lease expires, if there is a standby. If c has not answered by
// the expiry, its session is closed. Otherwise the standby would wait for failover.unresponsiveAfter.
func (m *Machine) watchExpiry(c *candidate) {
	if c.endsAt.IsZero() || m.ownLease(c) == nil || c.phase == Standby || c.phase == HandedOver {
		return
	}
	pingAt := c.endsAt.Add(-c.duration / 4)
	if m.now.Before(pingAt) {
		m.wakeAt(c, pingAt)
		return
	}
	if c.list.Best(func(e *registry.Entry) bool { return e != c.entry }) != nil {
		m.host.DropIfSilent(c.entry.Session, c.endsAt)
	}
	c.endsAt = noTime
}
