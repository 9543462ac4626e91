package control

import (
	"maps"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A procedure that has callees moves into or out of a service without a change of its active callee or its term. On
// the way in, the procedure's holder names the service first, so it is the first candidate, and it claims the service
// with the term that it has. It gives up its own tenure when the service has a holder, and only then do the standbys
// join. On the way out, the holder of the service takes a tenure in the procedure's own list, with the same term. A
// renaming is one move after the other. While a member has a release without services, all procedures are outside, and
// each has its own election.
//
// While a procedure moves, its own election only keeps its holder. It makes no planned change and elects no successor.
// Members may have different declarations for a while, so the procedure's records can name two services. Then a claim of
// one of them is contested by the other, as it is by the procedure's holder.
//
// The term of a procedure must not fall. So a service gets a new term when a procedure with a larger one joins it. That
// is a planned change: the holder returns its lease first, and the procedure stays outside until then.

// move is what a callee remembers while its procedures change their election.
type move struct {
	// unelected reports that a callee has registered without failover, so that it may be serving its procedure
	// without a tenure. It is set until the callee holds the procedure or names a service.
	unelected bool
	// termFrom is, for a candidacy, the procedure whose term it may inherit.
	termFrom registry.ProcedureKey
	// raisesTerm reports that a candidacy was the holder, and claims a new term only for a procedure that is joining.
	raisesTerm bool
}

// deriveService derives which service a callee of a procedure names.
func (m *Machine) deriveService(c *callee) {
	s := &c.next
	wanted := m.declaredService(c.p.Key)
	if c.list.Open() {
		wanted = ""
	}
	switch {
	case s.Service == wanted:
	case s.Service != "" && m.followsHolderInto(c, wanted):
		m.again(c)
	case s.Service != "":
		m.leaveService(c)
	case s.Left:
	case m.mayJoin(c, wanted):
		s.Service = wanted
		c.unelected = false
		if !s.Phase.Holds() {
			s.Tenure = standing.Tenure{}
		}
		m.stand(c)
	}
}

// followsHolderInto reports whether a standby has to stay in its dissolved service until the holder of that service is
// active in the next one. That is so for a procedure that the holder lacks, through which the standby would get there first.
func (m *Machine) followsHolderInto(c *callee, next string) bool {
	former := serviceKey(c.p, &c.next)
	if next == "" || m.Table.Declaration(former) != nil {
		return false
	}
	holder := m.holderOf(former)
	if holder == nil || c.list.SameSession(holder) != nil || m.holderOf(registry.ServiceKey(former.Realm, next)) != nil {
		return false
	}
	for p := range m.ownCallees(c.entry.Session) {
		if m.declaredService(p.Key) == next && p.Callees().SameSession(holder) != nil {
			return true
		}
	}
	return false
}

// holderOf returns the holder of an election, or nil.
func (m *Machine) holderOf(election registry.ProcedureKey) *registry.Entry {
	p, ok := m.Table.Find(election)
	if !ok {
		return nil
	}
	return p.Callees().Holder()
}

// mayJoin reports whether a callee may name a service now. If not, a later change of the list will allow it.
func (m *Machine) mayJoin(c *callee, service string) bool {
	other := c.list.Find(func(e *registry.Entry) bool { return e.Standing().Service != "" && e.Standing().Service != service })
	_, follows := c.list.Follows()
	if other == nil && (follows || len(c.list.Entries) == 0 || c.next.Phase == standing.Active || m.needsNoElection(c, service)) {
		return true
	}
	m.again(c)
	return false
}

// needsNoElection reports whether a procedure without a holder may join a service at once. That saves a term of its own.
// It may if no callee is serving it, or if the one that does is the holder of the service.
func (m *Machine) needsNoElection(c *callee, service string) bool {
	next := c.list.Next()
	if next == nil || c.list.Holder() != nil {
		return false
	}
	holder := m.holderOf(registry.ServiceKey(c.p.Key.Realm, service))
	if holder != nil && m.findLease(c.p.Key, m.excludes(holder.Session)) != nil {
		return false
	}
	if holder != nil && holder.Session == next.Session {
		m.noteJoinedTerm(c.p, registry.ServiceKey(c.p.Key.Realm, service))
		return holder.Standing().Term >= c.watch.largestTerm
	}
	if next != c.entry || holder == nil && m.exclusiveLease(c.p.Key) != nil {
		return false
	}
	return (!c.unelected || c.next.Phase == standing.Claiming && m.leasedToOther(c)) && m.work(c.p, c.entry).Done()
}

// joinsService reports whether a procedure is declared in a service. If it has an election of its own, it is moving.
func (m *Machine) joinsService(p *registry.Procedure) bool { return m.declaredService(p.Key) != "" }

// awaitsService reports whether a callee must not claim its procedure, because the election of the procedure's service
// decides. Separate claims would give each procedure its own term.
func (m *Machine) awaitsService(c *callee) bool {
	if c.next.Phase.Holds() || c.unelected || !m.joinsService(c.p) {
		return false
	}
	m.again(c)
	return true
}

// noteMoving keeps failoverState.moving up to date after the list of a procedure has changed.
func (m *Machine) noteMoving(p *registry.Procedure) {
	m.noteDissolved(p)
	v := p.Callees()
	if p.Key.IsService() || !v.Held && len(m.failover.moving) == 0 {
		return
	}
	service := ""
	if len(v.Entries) > 0 {
		service = v.Entries[0].Standing().Service
	}
	unsettled := v.Find(func(e *registry.Entry) bool {
		s := e.Standing()
		return s.Service != service || s.Phase != standing.Standby && (service != "" || m.joinsService(p))
	})
	if unsettled != nil {
		m.failover.moving[p] = struct{}{}
	} else {
		delete(m.failover.moving, p)
	}
}

// contestedByMove reports whether another session than that of a candidate claims or holds a procedure that is moving
// into the candidate's service, by itself or through another service. A candidate that is active already is not
// contested: when services are merged, one of their holders has to win. A former holder that has lost its majority is
// contested like any other, since its successor may hold the service under another name.
func (m *Machine) contestedByMove(service registry.ProcedureKey, candidate *registry.Entry) (contested bool) {
	if !service.IsService() || candidate.Standing().Phase != standing.Claiming {
		return false
	}
	rival := rivalOf(candidate)
	declaredAs := m.declaredNames(service)
	for p := range m.failover.moving {
		v := p.Callees()
		named := v.Find(func(e *registry.Entry) bool { return e.Standing().Service == service.ServiceID() }) != nil
		if p.Key.Realm != service.Realm || !named && !slices.Contains(declaredAs, m.declaredService(p.Key)) {
			continue
		}
		if own := v.SameSession(candidate); own != nil && own.Standing().Phase.Holds() {
			return false
		}
		for i := range v.Entries {
			e := &v.Entries[i]
			contested = contested || rival(e)
			if other := serviceKey(p, e.Standing()); !contested && e.Standing().Service != "" && other != service {
				list, ok := m.Table.Find(other)
				contested = ok && list.Callees().Find(rival) != nil
			}
		}
	}
	return contested || m.contestedUnderOtherName(service, declaredAs, rival)
}

// rivalOf returns a function that reports whether a record of another session claims or holds its election.
func rivalOf(candidate *registry.Entry) func(*registry.Entry) bool {
	return func(e *registry.Entry) bool {
		phase := e.Standing().Phase
		return e.Session != candidate.Session && (phase == standing.Claiming || phase.Holds())
	}
}

// stand adds a candidacy for the session of a callee to the service that the callee names, unless it has one.
func (m *Machine) stand(c *callee) {
	key := serviceKey(c.p, &c.next)
	session := c.entry.Session
	p, e := m.candidacy(key, session)
	switch {
	case e == nil:
		invoke := c.entry.Invoke
		if d := m.Table.Declaration(key); d != nil {
			invoke = d.Invoke
		}
		m.InsertOwn(registry.Record{Key: candidacyKey(key, session), Stamp: c.entry.Stamp, Invoke: invoke}, c.entry.Handle)
	case e.Left() && c.next.Phase.Holds(): // the session has not unregistered, so it keeps its place
		s := *e.Standing()
		s.Left = false
		m.setStanding(p, e, s)
	case e.Left():
		m.revive(p, e)
	}
	if !c.next.Phase.Holds() {
		return
	}
	if p, e := m.candidacy(key, session); e != nil {
		m.bring(c, m.wake(p, e))
	}
}

// bring makes the procedure of a holder the one whose tenure its candidacy brings, unless that has one. The procedure
// through which the lease is renewed comes first.
func (m *Machine) bring(holder, candidate *callee) {
	if holder.told.Held || m.broughtTenure(candidate) == nil {
		candidate.termFrom = holder.p.Key
	}
}

func candidacyKey(service registry.ProcedureKey, session wamp.ID) registry.RecordKey {
	return registry.RecordKey{Realm: service.Realm, URI: service.URI, Session: session}
}

// leaveService takes a callee out of the service that it names. If it is active, it goes on in the same term.
func (m *Machine) leaveService(c *callee) {
	s := &c.next
	key := serviceKey(c.p, s)
	s.Service = ""
	p, e := m.candidacy(key, c.entry.Session)
	_, follows := c.list.Follows()
	if w := m.failover.watches[m.Table.IDOf(key)]; follows && w != nil {
		c.watch.largestTerm = max(c.watch.largestTerm, w.largestTerm)
	}
	if !follows || e == nil || p.Callees().Holder() != e {
		return
	}
	candidate := m.wake(p, e)
	tenure := candidate.next.Tenure
	s.Tenure = standing.Tenure{Phase: standing.Active, Term: tenure.Term, Cause: tenure.Cause, Horizon: c.watch.newest, Pinned: tenure.Pinned}
	for i := range c.list.Entries {
		s.Horizon = max(s.Horizon, c.list.Entries[i].Place())
	}
	c.ballot = ballot{granted: slices.Clone(candidate.granted), binding: candidate.binding, since: candidate.since}
	c.announced = candidate.announced
	c.predates = false
	if candidate.through == c.p.Key {
		m.carryLease(candidate, c)
	}
}

// yieldToService ends the tenure that a callee has in the list of its procedure, once its service has a holder. It
// reports false if the procedure's own election still decides.
func (m *Machine) yieldToService(c *callee, working workCache) bool {
	s := &c.next
	if s.Service == "" || !s.Phase.Holds() {
		return false
	}
	m.again(c)
	p, own := m.candidacy(serviceKey(c.p, s), c.entry.Session)
	if p == nil {
		return false
	}
	holder := p.Callees().Holder()
	switch {
	case holder == nil:
		if own != nil && own.Standing().Phase == standing.Standby {
			m.bring(c, m.wake(p, own)) // see claimsOutOfTurn
		}
		return false
	case holder.Standing().Term < s.Term:
		return false
	case holder == own:
		m.carryLease(c, m.wake(p, own))
		s.Tenure = standing.Tenure{}
	case m.recallLease(c, standing.Registered):
	case s.Phase == standing.Active:
		s.Phase = standing.Finishing
	case m.finished(c, standing.Registered, working):
		s.Tenure = standing.Tenure{}
	}
	return true
}

// wakeJoining lets the procedures of a session give up their own tenures in the step in which it begins a term of their
// service. Otherwise the service could change its holder or its term first, and they would go on in the former term.
func (m *Machine) wakeJoining(holder *callee) {
	if !holder.p.Key.IsService() {
		return
	}
	for p := range m.failover.moving {
		own := p.Callees().SameSession(holder.entry)
		if own != nil && own.Standing().Phase.Holds() && serviceKey(p, own.Standing()) == holder.p.Key {
			m.wake(p, own)
		}
	}
}

// broughtTenure returns the tenure that the session of a candidacy has in a procedure that is joining the service, or nil.
func (m *Machine) broughtTenure(c *callee) *standing.Tenure {
	if !c.p.Key.IsService() {
		return nil
	}
	p, e := m.candidacy(c.termFrom, c.entry.Session)
	if e == nil || !e.Standing().Phase.Holds() || p.Callees().Holder() != e || e.Standing().Service != c.p.Key.ServiceID() {
		return nil
	}
	return &e.Standing().Tenure
}

// inheritedTerm returns the term that a candidacy takes over from a procedure that is joining its service, or 0 if it
// needs a new one. A job keeps its term even if that has to be replaced soon, so that it can finish.
func (m *Machine) inheritedTerm(c *callee) uint64 {
	s := m.broughtTenure(c)
	if s == nil || s.Term < c.watch.largestTerm {
		return 0
	}
	if s.Term < m.failover.joinedTerms[c.p.Key] && m.ownLease(c) == nil {
		return 0
	}
	return s.Term
}

// awaitsOwnProcedure reports whether a claim of a service must wait for a procedure that its session is active for, and
// that does not name the service yet. The session would have two terms otherwise: a new one for the procedures that
// have joined, and the old one for that procedure.
func (m *Machine) awaitsOwnProcedure(c *callee) bool {
	if !c.p.Key.IsService() || c.inherited {
		return false
	}
	service := c.p.Key.ServiceID()
	for p := range m.failover.moving {
		own := p.Callees().SameSession(c.entry)
		if own == nil || own.Left() || p.Key.Realm != c.p.Key.Realm {
			continue
		}
		s := own.Standing()
		if s.Phase == standing.Active && s.Service != service && m.declaredService(p.Key) == service {
			return true
		}
	}
	return false
}

// noteJoinedTerm records the largest term of a procedure that has a record that names a service.
func (m *Machine) noteJoinedTerm(p *registry.Procedure, service registry.ProcedureKey) {
	w := m.failover.watches[p.ID]
	if w == nil || w.largestTerm <= m.failover.joinedTerms[service] {
		return
	}
	m.failover.joinedTerms[service] = w.largestTerm
	if list, ok := m.Table.Find(service); ok {
		m.touch(list, &registry.Record{Invoke: registry.First})
	}
}

// forgetJoinedTerms drops the terms of services that have no candidates.
func (m *Machine) forgetJoinedTerms() {
	maps.DeleteFunc(m.failover.joinedTerms, func(service registry.ProcedureKey, _ uint64) bool {
		_, listed := m.Table.Find(service)
		return !listed
	})
}

// belowJoinedTerm reports whether the holder of a service needs a new term for a procedure that is joining.
func (m *Machine) belowJoinedTerm(c *callee) bool {
	return c.p.Key.IsService() && c.next.Term < m.failover.joinedTerms[c.p.Key]
}

// claimsOutOfTurn reports whether a candidacy claims its service although it is not the next one, because its session
// has brought a tenure or a lease from a former election. The next candidate would wait for those, and nothing ends
// them. The cause Recovered makes the claim the first one; see CalleeList.Next.
func (m *Machine) claimsOutOfTurn(c *callee) bool {
	if !c.p.Key.IsService() || c.next.Phase != standing.Standby || !c.entry.Eligible() || m.leasedToOther(c) {
		return false
	}
	if l := m.ownLease(c); (l == nil || l.election == c.p.Key) && m.broughtTenure(c) == nil {
		return false
	}
	next := c.list.Next()
	if next == c.entry {
		return false
	}
	m.again(c)
	// The successor of a holder precedes every claim. One that began now would be withdrawn and repeated without end.
	return c.list.Predecessor(next) == nil && next.Standing().Cause != standing.Recovered
}

// giveWay takes the precedence from a claim that has to wait for a lease or a tenure of a former election. The session
// that has those can then claim the service out of turn.
func (m *Machine) giveWay(c *callee) {
	if c.p.Key.IsService() && c.next.Cause == standing.Recovered && m.ownLease(c) == nil {
		c.next.Cause = standing.Registered
	}
}
