package control

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/member"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The active callee may take a lease for work that no call causes. It times the lease from when it sent its request,
// and each replica from when it learned of it, which is later. So the lease ends at the callee first.
//
// For an exclusive procedure the callee's replica sends each renewal to all members, and answers the callee when a
// majority has it. A member acknowledges a renewal only while it lists the callee as the only holder, so before it
// votes for another one. It sends the leases that it knows ahead of each vote. Any two majorities have a member in
// common, so a claim learns of every lease that was granted, and waits for its end. leaserecovery.go covers the case
// that this member has restarted.
//
// A lease is not part of the callee's record, since it must outlive the session and its replica. It also outlives
// the declaration; see leasescope.go.

const (
	// defaultLeaseDuration applies where the declaration has none.
	defaultLeaseDuration = 5 * time.Second
	// maxLeaseMargin bounds the time that replicas add to a lease, a tenth of it, for a callee whose clock is slow.
	maxLeaseMargin = 500 * time.Millisecond
	// maxLeaseCalls is how many lease requests of a session may wait for one election.
	maxLeaseCalls = 16
)

// LeaseRequest is the request of a session here for the lease of a procedure, or of the procedure's service.
type LeaseRequest struct {
	Procedure registry.ProcedureKey
	Session   wamp.ID
	// Wait delays the answer until there is news for the callee, at most for a fifth of the lease's duration.
	Wait bool
}

// Leased answers a LeaseRequest. If Error is not nil, the other fields have no meaning.
type Leased struct {
	Error *registry.Error
	// Held reports that the callee has the lease for Duration from when it sent the request. Term is 0 otherwise.
	Held     bool
	Term     uint64
	Duration time.Duration
	// Recalled reports that a planned change waits for the callee to release the lease.
	Recalled bool
	// Exclusive reports that no other callee becomes active while the lease lasts, whatever fails.
	Exclusive bool
}

// lease is the latest lease of an election that this member knows.
type lease struct {
	election registry.ProcedureKey
	scope    leaseScope
	session  wamp.ID
	// term and serial order the changes of a lease. Only the replica of the term's holder makes them.
	term, serial uint64
	// until is when the lease runs out. A lease that is released stays until then, so that old news cannot revive it.
	until    time.Time
	released bool
	// exclusive reports that the lease keeps other callees from becoming active.
	exclusive bool
	// services are the declared services that overlap the scope. It is set only while the lease is displaced.
	services []registry.ProcedureKey
	// sentTo has the links on which this member has sent the lease as it is now.
	sentTo []registry.Vote
}

func (l *lease) lasts(now time.Time) bool { return l != nil && !l.released && now.Before(l.until) }

type leaseTable struct {
	byElection map[registry.ProcedureKey]*lease
	// displaced has those of byElection whose scope differs from what this member elects in their election.
	displaced map[registry.ProcedureKey]*lease
	scopes    map[registry.ProcedureKey]leaseScope // of the declared services
	serial    uint64                               // of the last change that was made here
	// recovered reports that this member has had the leases of all other replicas at some time. It is never reset.
	recovered bool
}

// leaseSeat is the state of the lease of a callee here.
type leaseSeat struct {
	calls []*leaseCall
	// through is the procedure that the callee named in its last request.
	through registry.ProcedureKey
	// told is the last answer to the callee. Anything else is news.
	told Leased
	// acks has the last serial that each member has acknowledged.
	acks map[member.ID]uint64
	// endsAt is when the last renewal runs out at the callee, at the latest. It is zero once the callee was pinged for that.
	endsAt time.Time
	recall recall
}

// recall is a request to the holder to release its lease. The zero value means that there is none.
type recall struct {
	since time.Time
	// deadline is when renewals end. It is zero if they go on.
	deadline time.Time
}

// leaseCall is a LeaseRequest without an answer.
type leaseCall struct {
	askedAt, answerBy time.Time
	// term, serial and grantedAt are those of the renewal that the request has caused; zero before that.
	term, serial uint64
	grantedAt    time.Time
	duration     time.Duration
	done         func(Leased)
}

// electionNews tells a member what the records do not: the lease of an election, and the largest term in which a
// callee has been active. Serial is 0 if there is no lease, and Remaining if it was released. Confirm asks for a leaseAck.
type electionNews struct {
	Election     registry.ProcedureKey
	LargestTerm  uint64
	Session      wamp.ID
	Term, Serial uint64
	Remaining    time.Duration
	Scope        leaseScope
	Confirm      bool
}

// leaseAck acknowledges a renewal.
type leaseAck struct {
	Election registry.ProcedureKey
	Session  wamp.ID
	Serial   uint64
}

func (*electionNews) kind() MessageKind { return kindElectionNews }

func (*leaseAck) kind() MessageKind { return kindLeaseAck }

func leaseError(uri, format string, args ...any) Leased {
	return Leased{Error: &registry.Error{URI: uri, Message: fmt.Sprintf(format, args...)}}
}

func (m *Machine) answerLease(done func(Leased), answer Leased) {
	m.Out.Callbacks = append(m.Out.Callbacks, func() { done(answer) })
}

// leaseHolder returns the record through which a session here takes part in the election of a procedure, or nil. The
// active instance of a service keeps it after it has unregistered, until it has handed the service over.
func (m *Machine) leaseHolder(key registry.ProcedureKey, session wamp.ID) (*registry.Procedure, *registry.Entry) {
	if p, ok := m.Table.Find(key); ok && !key.IsService() {
		if e := entryOf(p, m.Self, session); e != nil {
			if s := e.Standing(); s.Service != "" && !s.Phase.Holds() {
				if service, candidate := m.candidacy(serviceKey(p, s), session); candidate != nil {
					return service, candidate
				}
			}
			election := m.electionOf(p)
			if candidate := entryOf(election, m.Self, session); candidate != nil {
				return election, candidate
			}
			return p, e
		}
	}
	if id := m.declaredService(key); id != "" {
		return m.candidacy(registry.ServiceKey(key.Realm, id), session)
	}
	return nil, nil
}

// Lease takes or renews a lease if the session is the active callee. done is called once. Two answers in a row that
// both report the lease as held are about the same term, unless the callee has released the lease between them.
func (m *Machine) Lease(r LeaseRequest, done func(Leased)) {
	defer m.EndStep()
	p, e := m.leaseHolder(r.Procedure, r.Session)
	if e == nil {
		m.answerLease(done, leaseError(wamp.ErrNoSuchRegistration, "this session has not registered %q", r.Procedure.URI))
		return
	}
	if p.Callees().Open() || !p.Callees().Held && m.declaredFailover(p.Key) == nil {
		m.answerLease(done, leaseError(wamp.ErrInvalidArgument,
			"%q has no lease: it needs a WampService, or a WampProcedure with failover, whose invoke is single, first or last", r.Procedure.URI))
		return
	}
	c := m.wake(p, e)
	if len(c.calls) >= maxLeaseCalls {
		m.answerLease(done, leaseError(wamp.ErrUnavailable, "%d lease requests of this session have no answer yet", len(c.calls)))
		return
	}
	call := &leaseCall{askedAt: m.Now, answerBy: m.Now, duration: leaseDuration(c.declared), done: done}
	if r.Wait {
		call.answerBy = m.Now.Add(call.duration / 5)
	}
	c.through = r.Procedure
	c.calls = append(c.calls, call)
}

// ReleaseLease ends the lease that a session here has for a procedure or its service, if it has one. Requests for that
// lease that are still open are answered, so that none of them takes it again.
func (m *Machine) ReleaseLease(procedure registry.ProcedureKey, session wamp.ID) {
	defer m.EndStep()
	if p, e := m.leaseHolder(procedure, session); e != nil {
		if c := m.wake(p, e); len(c.calls) > 0 || c.told.Held {
			m.dropLeaseCalls(c.seat)
			c.told = Leased{}
		}
	}
	own := func(l *lease) bool { return l.session == session }
	for {
		l := m.findLeaseOfService(procedure, own)
		if l == nil {
			return
		}
		l.released = true
		m.publishLease(l)
	}
}

// RecallLeases asks a session here to release its leases, because it is about to be sent away. It reports whether
// one of them still lasts.
func (m *Machine) RecallLeases(session wamp.ID) (lasts bool) {
	defer m.EndStep()
	if _, listed := m.Table.Sessions.Get(session); !listed || m.Own.sessions[session] == nil {
		return false
	}
	m.failover.endings[session] = cmp.Or(m.failover.endings[session], endingRetires)
	for key, l := range m.failover.leases.byElection {
		if l.session != session || !l.lasts(m.Now) {
			continue
		}
		if p, e := m.candidacy(key, session); e != nil {
			m.wake(p, e)
			lasts = true
		}
	}
	return lasts
}

// ownLease returns the lease of a callee here if it lasts, else nil. It may have been granted in a former election.
func (m *Machine) ownLease(c *callee) *lease {
	return m.findLeaseOfService(c.p.Key, func(l *lease) bool { return l.session == c.entry.Session })
}

// excludes returns a function that reports whether a lease keeps a session from becoming active.
func (m *Machine) excludes(session wamp.ID) func(*lease) bool {
	return func(l *lease) bool {
		return l.exclusive && l.session != session && !m.Table.Flaw.Is(registry.FlawIgnoredLease)
	}
}

// leasedToOther reports whether the lease of another callee keeps a callee from becoming active. When services are
// merged, each of their holders has a lease. One of them becomes active in the new service, and the procedures of the
// others stay outside of it until their leases have ended.
func (m *Machine) leasedToOther(c *callee) bool {
	l := m.findLease(c.p.Key, m.excludes(c.entry.Session))
	return l != nil && (l.election == c.p.Key || !c.p.Key.IsService() || !c.raisesTerm && m.ownLease(c) == nil)
}

// leasedInFormerTerm reports whether a callee that claims a new term still has the lease of its former one. Its calls
// must wait for the end of that lease: once they have written in the new term, a fence refuses the writes of its job.
func (m *Machine) leasedInFormerTerm(c *callee) bool {
	l := m.ownLease(c)
	return l != nil && l.exclusive && l.election == c.p.Key && l.term != c.next.Term
}

// jobMayOverlap reports whether a lease for a callee would let its job begin beside that of another callee.
func (m *Machine) jobMayOverlap(c *callee) bool {
	l := m.findLeaseOfService(c.p.Key, m.excludes(c.entry.Session))
	return l != nil && (l.election == c.p.Key || m.ownLease(c) == nil)
}

// recallLease asks a holder to release its lease for a change, and reports whether the change must wait for that. It
// does not wait for a callee that cannot answer. If the lease is exclusive, the next claim waits instead.
func (m *Machine) recallLease(c *callee, cause standing.Cause) (waits bool) {
	if c.recall.since.IsZero() {
		c.recall.since = m.Now
		m.Out.ChangedProcedures = append(m.Out.ChangedProcedures, c.p.Key)
	}
	switch {
	case cause == standing.Switchover && c.switchover.force:
		c.recall.deadline = c.switchover.deadline
	case cause == standing.Switchover, cause == standing.Failback:
		c.recall.deadline = time.Time{}
	default:
		c.recall.deadline = c.recall.since.Add(m.finishWithin(c.p))
	}
	if m.ownLease(c) == nil || c.next.Unreachable || !m.sessionOpen(c.entry.Session) {
		return false
	}
	m.again(c)
	return true
}

func (m *Machine) recalled(c *callee) bool {
	return !c.recall.since.IsZero() || c.next.Left || m.failover.endings[c.entry.Session] != 0
}

// mayLease reports whether a callee may take or renew a lease now.
func (m *Machine) mayLease(c *callee) bool {
	s := &c.next
	if !s.Phase.Holds() || s.Term == 0 || c.list.Holder() != c.entry || m.jobMayOverlap(c) {
		return false
	}
	if c.told.Held && c.told.Term != s.Term { // the job of the former term has to stop first
		return false
	}
	if m.needsMajority(c.list) && !m.Table.Backed(c.binding, m.Now) {
		return false
	}
	if !m.recalled(c) {
		return s.Phase == standing.Active
	}
	return m.ownLease(c) != nil && c.told.Held && (c.recall.deadline.IsZero() || m.Now.Before(c.recall.deadline))
}

// serveLease answers the lease requests of a callee as far as it can, and watches for the end of its lease.
func (m *Machine) serveLease(c *callee) {
	if c.next != *c.entry.Standing() {
		return // the next round has the list with this change
	}
	c.calls = slices.DeleteFunc(c.calls, func(call *leaseCall) bool {
		answer, final := m.leaseAnswer(c, call)
		news := answer.Held != c.told.Held || answer.Term != c.told.Term || answer.Recalled != c.told.Recalled
		switch {
		case !final:
			m.again(c)
			return false
		case !news && m.Now.Before(call.answerBy):
			m.againAt(c, call.answerBy)
			return false
		default:
			c.told = answer
		}
		m.answerLease(call.done, answer)
		return true
	})
	m.watchLapse(c)
}

// leaseAnswer renews the lease for a request if it may, and returns the answer that the request would get now. final
// is false while the renewal waits for the other members.
func (m *Machine) leaseAnswer(c *callee, call *leaseCall) (answer Leased, final bool) {
	answer = Leased{Duration: call.duration, Exclusive: c.list.Exclusive && !m.failover.members.older}
	if call.serial == 0 {
		if !m.mayLease(c) {
			return answer, true
		}
		call.serial = m.renewLease(c, call.duration)
		call.term = c.next.Term
		call.grantedAt = m.Now
	}
	if m.ownLease(c) == nil || !c.next.Phase.Holds() || c.next.Term != call.term {
		return answer, true
	}
	if !m.leaseConfirmed(c, call.serial) {
		if m.Now.Sub(call.grantedAt) >= min(voteWait, call.duration/4) {
			call.serial = 0 // the renewal is sent again, since a link may have lost it
		}
		return answer, m.Now.Sub(call.askedAt) >= call.duration
	}
	answer.Held = true
	answer.Term = call.term
	answer.Recalled = m.recalled(c)
	return answer, true
}

// renewLease makes the lease of a holder last for a duration from now, and returns the serial of that change.
func (m *Machine) renewLease(c *callee, duration time.Duration) uint64 {
	c.endsAt = m.Now.Add(duration)
	if p := m.failover.probes.pings[c.entry.Session]; p != nil && !p.ghost {
		m.noteInput(c.entry.Session, p)
	}
	l := &lease{
		election: c.p.Key, scope: m.scopeOf(c.p.Key), session: c.entry.Session, term: c.next.Term,
		until: c.endsAt.Add(leaseMargin(duration)), exclusive: c.list.Exclusive,
	}
	if old := m.ownLease(c); old != nil && old.until.After(l.until) { // the duration was longer then
		l.until = old.until
	}
	m.publishLease(l)
	return l.serial
}

// carryLease moves the lease requests of a holder to the next election of its procedure, where they are renewed. The
// last lease of the former election binds the next one until then.
func (m *Machine) carryLease(from, to *callee) {
	if len(from.calls) == 0 && !from.told.Held {
		return
	}
	for _, call := range from.calls {
		call.serial = 0
	}
	to.calls = append(to.calls, from.calls...)
	to.through = from.through
	to.told = from.told
	to.endsAt = from.endsAt
	to.markDue()
	from.leaseSeat = leaseSeat{}
}

// publishLease stores a change of a lease that was made here, and sends it to the other members.
func (m *Machine) publishLease(l *lease) {
	table := &m.failover.leases
	if old := table.byElection[l.election]; !old.lasts(m.Now) || l.released {
		m.noteLeaseChange(l.election)
	}
	table.serial++
	l.serial = table.serial
	l.sentTo = nil
	m.storeLease(l)
	if !l.exclusive {
		return
	}
	m.FlushOwn()
	for _, p := range m.Peers {
		if p.supportsServices() {
			news := m.newsOf(l.election)
			news.Confirm = !l.released
			m.sendAfterTransfer(p, news)
		}
	}
}

// noteLeaseChange handles that a lease has begun or ended.
func (m *Machine) noteLeaseChange(key registry.ProcedureKey) {
	if p, ok := m.Table.Find(key); ok {
		m.touch(p, &registry.Record{Invoke: registry.First})
	}
	m.Out.ChangedProcedures = append(m.Out.ChangedProcedures, key)
}

// leaseConfirmed reports whether enough members know a renewal, and the callee still has their votes.
func (m *Machine) leaseConfirmed(c *callee, serial uint64) bool {
	if !m.needsMajority(c.list) {
		return true
	}
	knowing := 1
	for _, p := range m.Peers {
		if c.acks[p.ID] >= serial || p.Up.Load() && !p.supportsServices() {
			knowing++
		}
	}
	return m.isMajority(knowing) && m.Table.Backed(c.binding, m.Now)
}

// watchLapse pings a holder shortly before its lease runs out. If it is still silent then, its session ends. Without
// that, the standby would wait until failover.unresponsiveAfter.
func (m *Machine) watchLapse(c *callee) {
	blocksStandby := c.next.Phase.Holds() || c.next.Phase == standing.Claiming
	if c.endsAt.IsZero() || m.ownLease(c) == nil || !blocksStandby {
		return
	}
	pingAt := c.endsAt.Add(-c.told.Duration / 4)
	if m.Now.Before(pingAt) {
		m.againAt(c, pingAt)
		return
	}
	if c.list.Best(func(e *registry.Entry) bool { return e != c.entry }) != nil {
		if p := m.ping(c.entry.Session); p != nil && p.dropAt.IsZero() {
			p.dropAt = c.endsAt
			p.why = "the callee let its lease run out and did not answer a ping (failover.leaseDuration)"
		}
	}
	c.endsAt = time.Time{}
}

// dropLeaseCalls answers the requests of a callee whose record is removed.
func (m *Machine) dropLeaseCalls(s *seat) {
	for _, call := range s.calls {
		m.answerLease(call.done, Leased{Duration: call.duration})
	}
	s.calls = nil
}

// expireLeases forgets the leases that have run out.
func (m *Machine) expireLeases() {
	for key, l := range m.failover.leases.byElection {
		if m.Now.Before(l.until) {
			continue
		}
		delete(m.failover.leases.byElection, key)
		delete(m.failover.leases.displaced, key)
		if !l.released {
			m.noteLeaseChange(key)
		}
	}
}

// newsOf returns what this member knows about an election beyond its records.
func (m *Machine) newsOf(key registry.ProcedureKey) *electionNews {
	news := &electionNews{Election: key}
	l := m.failover.leases.byElection[key]
	if l == nil || !l.exclusive {
		return news
	}
	news.Session = l.session
	news.Term = l.term
	news.Serial = l.serial
	if l.lasts(m.Now) {
		news.Remaining = l.until.Sub(m.Now)
		news.Scope = l.scope
	}
	return news
}

// sendElectionNews tells a member with new links what it may have missed.
func (m *Machine) sendElectionNews(to *Peer) {
	if !to.supportsServices() {
		return
	}
	all := map[registry.ProcedureKey]*electionNews{}
	for key := range m.failover.leases.byElection {
		all[key] = m.newsOf(key)
	}
	for _, w := range m.failover.watches {
		if w.largestTerm != 0 {
			all[w.key] = m.newsOf(w.key)
			all[w.key].LargestTerm = w.largestTerm
		}
	}
	for _, key := range slices.SortedFunc(maps.Keys(all), compareProcedures) {
		m.Send(to, all[key])
	}
}

func (m *Machine) onElectionNews(from *Peer, news *electionNews) {
	m.failover.maxTerm = max(m.failover.maxTerm, news.LargestTerm)
	m.learnLease(news)
	p, ok := m.Table.Find(news.Election)
	if !ok {
		return
	}
	if w := m.failover.watches[p.ID]; w != nil && news.LargestTerm > w.largestTerm {
		w.largestTerm = news.LargestTerm
		m.failover.dirty[p.ID] = struct{}{}
	}
	if !news.Confirm {
		return
	}
	e := entryOf(p, from.Member, news.Session)
	if e != nil && e.Standing().Term == news.Term && !m.contested(p.Callees(), e) {
		m.Send(from, &leaseAck{Election: news.Election, Session: news.Session, Serial: news.Serial})
	}
}

// learnLease stores the lease in a message, unless a later change of it is known.
func (m *Machine) learnLease(news *electionNews) {
	old := m.failover.leases.byElection[news.Election]
	if news.Serial == 0 || old != nil && cmp.Or(cmp.Compare(news.Term, old.term), cmp.Compare(news.Serial, old.serial)) <= 0 {
		return
	}
	l := &lease{
		election: news.Election, scope: news.Scope, session: news.Session, term: news.Term, serial: news.Serial,
		until: m.Now.Add(news.Remaining), exclusive: true,
	}
	if news.Remaining <= 0 {
		l.released = true
		l.until = m.Now.Add(OwnerTimeout) // older news may still be on its way from other members
	}
	if old.lasts(m.Now) != l.lasts(m.Now) {
		m.noteLeaseChange(news.Election)
	}
	m.storeLease(l)
}

func (m *Machine) onLeaseAck(from *Peer, a *leaseAck) {
	p, e := m.candidacy(a.Election, a.Session)
	if e == nil {
		return
	}
	c := m.wake(p, e)
	if c.acks == nil || len(c.acks) > 2*len(m.Peers) { // members that have restarted have new ids
		c.acks = map[member.ID]uint64{}
	}
	c.acks[from.ID] = max(c.acks[from.ID], a.Serial)
}

// LeaseState describes the lease of an election for reports.
type LeaseState struct {
	// Session has the lease. It is 0 if none lasts, or if it is not exclusive and its callee is at another replica.
	Session wamp.ID
	// Recalled reports that a planned change waits for it. Only the callee's replica knows that.
	Recalled bool
}

// LeaseOf returns the state of the lease of a procedure or a service.
func (m *Machine) LeaseOf(key registry.ProcedureKey) LeaseState {
	if p, ok := m.Table.Find(key); ok {
		key = m.electionOf(p).Key
	}
	l := m.failover.leases.byElection[key]
	if !l.lasts(m.Now) {
		return LeaseState{}
	}
	state := LeaseState{Session: l.session}
	if p, e := m.candidacy(key, l.session); e != nil && m.failover.watches[p.ID] != nil {
		s := m.failover.watches[p.ID].seats[e.Stamp]
		state.Recalled = s != nil && !s.recall.since.IsZero()
	}
	return state
}
