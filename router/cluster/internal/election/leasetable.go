package election

import (
	"cmp"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/protocol"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A lease is not part of a record, since it must outlive the session, its router and the declaration. The callee times it
// from when it sent its request, and each router from when it learned of it, which is later. So it ends at the callee first.

const (
	// maxLeaseMargin bounds the time that routers add to a lease, a tenth of it, for a callee whose clock is slow.
	maxLeaseMargin = 500 * time.Millisecond
	// releaseMemory is how long a release is remembered, since older news may still be on its way from other routers.
	releaseMemory = 5 * time.Second
)

// lease is the latest lease of an election that this router knows.
type lease struct {
	// territory is nil once the lease is released. It then stays in the table, so that old news cannot revive it.
	territory *territory
	session   wamp.ID
	// term and serial order the changes of a lease. Only the router of the term's holder makes them.
	term, serial uint64
	until        time.Time
	// jobs has, at the router of the holder, when the lease runs out for each job that has not released it.
	jobs map[Key]time.Time
	// sentTo has the links on which this router has sent the lease as it is now.
	sentTo []registry.Vote
}

func (l *lease) lasts() bool { return l != nil && l.territory != nil }

func (l *lease) isHeldBy(session wamp.ID) bool { return l.lasts() && l.session == session }

type leaseTable struct {
	byElection map[Key]*lease
	serial     uint64 // of the last change that was made here
	// recovered reports that this router has had the leases of all others at some time. It is never reset.
	recovered bool
}

// leaseMargin returns how much longer routers honor a lease.
func leaseMargin(duration time.Duration) time.Duration { return min(duration/10, maxLeaseMargin) }

// storeLease makes a lease, which may be nil, the latest one of an election.
func (m *Machine) storeLease(election Key, l *lease) {
	old := m.leases.byElection[election]
	delete(m.leases.byElection, election)
	if l != nil {
		m.leases.byElection[election] = l
		m.setTimer(l.until, election, 0)
	}
	if old.lasts() {
		old.territory.lease = nil
	}
	if l.lasts() {
		l.territory.lease = l
	}
	if old.lasts() && old.territory.lease == nil {
		m.noteChange(old.territory)
	}
	if old.lasts() != l.lasts() {
		m.Out.Changed = append(m.Out.Changed, election)
		m.Wake(election)
	}
}

// expireLease forgets the lease of an election if it has run out.
func (m *Machine) expireLease(election Key) {
	l := m.leases.byElection[election]
	if l != nil && !m.now.Before(l.until) {
		m.storeLease(election, nil)
	}
}

// publishLease stores a change of a lease that was made here, and sends it to the other routers.
func (m *Machine) publishLease(election Key, l *lease, confirm bool) {
	old := m.leases.byElection[election]
	renews := old.lasts() && old.territory == l.territory && old.term == l.term
	m.leases.serial++
	l.serial = m.leases.serial
	m.storeLease(election, l)
	for _, peer := range m.host.Peers() {
		version := peer.Protocol.Load()
		if !peer.Connected.Load() {
			continue
		}
		hasScope := renews && version >= protocol.Scopes && slices.Contains(old.sentTo, linkTo(peer))
		news := m.newsOf(election, l, !hasScope)
		news.Confirm = confirm
		l.sentTo = append(l.sentTo, linkTo(peer))
		m.send(peer, news)
	}
}

func (m *Machine) newsOf(election Key, l *lease, withScope bool) *News {
	news := &News{Election: election, Session: l.session, Term: l.term, Serial: l.serial}
	if !l.lasts() {
		return news
	}
	news.Remaining = max(l.until.Sub(m.now), 1)
	if withScope {
		news.Scope = l.territory.scope
	}
	return news
}

// forwardLease sends the lease of a territory to a router that asks for a vote. Each renewal is forwarded once.
func (m *Machine) forwardLease(to *registry.Member, t *territory) {
	l := t.lease
	if l == nil || !m.now.Before(l.until) { // two routers would keep it alive for each other, from tick to tick
		return
	}
	if slices.Contains(l.sentTo, linkTo(to)) || m.table.Flaw.Is(flaw.NoLeaseForwarding) {
		return
	}
	l.sentTo = append(l.sentTo, linkTo(to))
	m.send(to, m.newsOf(t.election, l, true))
}

// onLeaseNews stores a change of a lease unless a later one is known, and acknowledges it if its holder has no rival.
func (m *Machine) onLeaseNews(from *registry.Member, news *News) {
	m.scopeOlderTenures()
	holder := m.territories.tenures[tenureKey{seatKey{news.Election, news.Session}, from.ID}]
	if holder != nil && holder.Term != news.Term {
		holder = nil
	}
	old := m.leases.byElection[news.Election]
	if old == nil || cmp.Or(cmp.Compare(news.Term, old.term), cmp.Compare(news.Serial, old.serial)) > 0 {
		l := &lease{session: news.Session, term: news.Term, serial: news.Serial, until: m.now.Add(releaseMemory)}
		if news.Remaining > 0 {
			l.until = m.now.Add(news.Remaining)
			l.territory = m.territoryOfNews(news, old, holder)
		}
		m.storeLease(news.Election, l)
	}
	if news.Confirm && holder != nil && !m.hasRival(holder, m.needsMajority(m.list(news.Election))) {
		m.send(from, &LeaseAck{Election: news.Election, Session: news.Session, Serial: news.Serial})
	}
}

// territoryOfNews returns the territory of a lease that lasts. old and holder may be nil.
func (m *Machine) territoryOfNews(news *News, old *lease, holder *tenure) *territory {
	switch {
	case !news.Election.IsService():
		return m.territories.acquire(news.Election, "")
	case !news.Scope.isEmpty():
		return m.territories.acquire(news.Election, news.Scope.encode())
	case old.lasts() && old.term == news.Term:
		return old.territory
	case holder != nil:
		return holder.territory
	}
	return m.territories.acquire(news.Election, m.declaredScope(news.Election))
}

// leaseCovers reports whether a lease has a procedure in its scope. c, unless it is nil, is derived when that lease ends.
func (m *Machine) leaseCovers(procedure Key, c *candidate) bool {
	if len(m.leases.byElection) == 0 {
		return false
	}
	for _, t := range m.overlapping(procedure, "") {
		if t.lease == nil {
			continue
		}
		if c != nil {
			waitFor(t, c)
		}
		return true
	}
	return false
}

// NoteList must be called when the list of another router has arrived, and with it its leases.
func (m *Machine) NoteList() { m.leases.recovered = m.leases.recovered || m.host.HasAllLists() }

// mayHaveForgottenLease reports whether an earlier run of this router may have acknowledged a lease that still lasts, and
// that this run does not know. The usual end of that, the lists of all other routers, takes milliseconds.
func (m *Machine) mayHaveForgottenLease(election Key) bool {
	m.NoteList()
	duration := leaseDuration(m.failoverOf(election))
	return !m.leases.recovered && m.now.Sub(m.started) < duration+leaseMargin(duration) && !m.table.Flaw.Is(flaw.ForgottenLease)
}

// LeaseOf returns the session that has the lease of an election, or 0. stops reports that its job is asked to stop, which
// only its own router knows.
func (m *Machine) LeaseOf(election Key) (session wamp.ID, stops bool) {
	l := m.leases.byElection[election]
	if !l.lasts() {
		return 0, false
	}
	el := m.elections[election]
	return l.session, el != nil && el.seats[l.session] != nil && phases[el.seats[l.session].phase].handsOver
}
