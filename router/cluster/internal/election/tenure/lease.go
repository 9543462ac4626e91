package tenure

import (
	"cmp"
	"maps"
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
	// territory is nil once the lease is released. It then stays in the ledger, so that old news cannot revive it.
	territory *Territory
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

// leaseMargin returns how much longer routers honor a lease.
func leaseMargin(duration time.Duration) time.Duration { return min(duration/10, maxLeaseMargin) }

// LeaseOf returns the session that has the lease of an election, and the territory of that lease. Without a lease it returns
// 0 and nil.
func (l *Ledger) LeaseOf(election Key) (wamp.ID, *Territory) {
	held := l.leases[election]
	if !held.lasts() {
		return 0, nil
	}
	return held.session, held.territory
}

// LeaseOver returns the territory of a lease that has a procedure in its scope, or nil.
func (l *Ledger) LeaseOver(procedure Key) *Territory {
	if len(l.leases) == 0 {
		return nil
	}
	for _, t := range l.Overlapping(procedure, "") {
		if t.lease != nil {
			return t
		}
	}
	return nil
}

// Leases returns the leases and recent releases. Each new link must begin with them, ahead of the records.
func (l *Ledger) Leases() (all []*LeaseNews) {
	for _, election := range slices.SortedFunc(maps.Keys(l.leases), CompareKeys) {
		all = append(all, l.newsOf(election, l.leases[election], true))
	}
	return all
}

// store makes a lease, which may be nil, the latest one of an election.
func (l *Ledger) store(election Key, next *lease) {
	old := l.leases[election]
	delete(l.leases, election)
	if next != nil {
		l.leases[election] = next
		l.host.ExpireAt(election, next.until)
	}
	if old.lasts() {
		old.territory.lease = nil
	}
	if next.lasts() {
		next.territory.lease = next
	}
	if old.lasts() && old.territory.lease == nil {
		l.noteChange(old.territory)
	}
	if old.lasts() != next.lasts() {
		l.host.LeaseChanged(election)
	}
}

// Expire forgets the lease of an election if it has run out.
func (l *Ledger) Expire(election Key) {
	held := l.leases[election]
	if held != nil && !l.now.Before(held.until) {
		l.store(election, nil)
	}
}

// publish stores a change of a lease that was made here, and sends it to the other routers.
func (l *Ledger) publish(election Key, next *lease, confirm bool) {
	old := l.leases[election]
	renews := old.lasts() && old.term == next.term // a term has one scope
	l.serial++
	next.serial = l.serial
	l.store(election, next)
	for _, peer := range l.host.Peers() {
		if !peer.Connected.Load() {
			continue
		}
		hasScope := renews && peer.Protocol.Load() >= protocol.Scopes && slices.Contains(old.sentTo, linkTo(peer))
		news := l.newsOf(election, next, !hasScope)
		news.Confirm = confirm
		next.sentTo = append(next.sentTo, linkTo(peer))
		l.host.Send(peer, news)
	}
}

func (l *Ledger) newsOf(election Key, of *lease, withScope bool) *LeaseNews {
	news := &LeaseNews{Seat: Seat{election, of.session}, Term: of.term, Serial: of.serial}
	if !of.lasts() {
		return news
	}
	news.Remaining = max(of.until.Sub(l.now), 1)
	if withScope {
		news.Scope = of.territory.scope
	}
	return news
}

// forwardLease sends the lease of a territory to a router that asks for a vote. Each renewal is forwarded once.
func (l *Ledger) forwardLease(to *registry.Member, t *Territory) {
	held := t.lease
	if held == nil || !l.now.Before(held.until) { // two routers would keep it alive for each other, from tick to tick
		return
	}
	if slices.Contains(held.sentTo, linkTo(to)) || l.table.Flaw.Is(flaw.NoLeaseForwarding) {
		return
	}
	held.sentTo = append(held.sentTo, linkTo(to))
	l.host.Send(to, l.newsOf(t.election, held, true))
}

// OnLeaseNews stores a change of a lease unless a later one is known, and acknowledges it if its holder has no rival.
func (l *Ledger) OnLeaseNews(from *registry.Member, news *LeaseNews) {
	l.maxTerm = max(l.maxTerm, news.Term)
	holder := l.find(news.Seat, from)
	if holder != nil && holder.Term != news.Term {
		holder = nil
	}
	old := l.leases[news.Election]
	if old == nil || cmp.Or(cmp.Compare(news.Term, old.term), cmp.Compare(news.Serial, old.serial)) > 0 {
		next := &lease{session: news.Session, term: news.Term, serial: news.Serial, until: l.now.Add(releaseMemory)}
		if news.Remaining > 0 {
			next.until = l.now.Add(news.Remaining)
			next.territory = l.territoryOfNews(news, old, holder)
		}
		l.store(news.Election, next)
	}
	if news.Confirm && holder != nil && !l.hasRival(holder, l.isStrict(news.Election)) {
		l.host.Send(from, &LeaseAck{Election: news.Election, Session: news.Session, Serial: news.Serial})
	}
}

// territoryOfNews returns the territory of a lease that lasts. old and holder may be nil.
func (l *Ledger) territoryOfNews(news *LeaseNews, old *lease, holder *tenure) *Territory {
	switch {
	case !news.Election.IsService():
		return l.territories.acquire(news.Election, "")
	case !news.Scope.isEmpty():
		return l.territories.acquire(news.Election, news.Scope.Encode())
	case old.lasts() && old.term == news.Term:
		return old.territory
	case holder != nil:
		return holder.territory
	}
	return l.territories.acquire(news.Election, l.host.DeclaredScope(news.Election))
}

// NoteList must be called when the records of another router have arrived, and with them its leases.
func (l *Ledger) NoteList() { l.recovered = l.recovered || l.host.HasAllLists() }

// mayHaveForgottenLease reports whether an earlier run of this router may have acknowledged a lease that still lasts, and
// that this run does not know. The usual end of that, the lists of all other routers, takes milliseconds.
func (l *Ledger) mayHaveForgottenLease(election Key) bool {
	l.NoteList()
	duration := l.host.LeaseDuration(election)
	return !l.recovered && l.now.Sub(l.started) < duration+leaseMargin(duration) && !l.table.Flaw.Is(flaw.ForgottenLease)
}
