package tenure

import (
	"maps"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/member"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Record is what a router publishes about one of its sessions in an election.
type Record struct {
	Member  *registry.Member
	Session wamp.ID
	// Stamp identifies the record in a VoteRequest. Place is only kept for the readers of a [Territory].
	Stamp, Place uint64
	// Of the standing, the ledger reads Phase, Term and Scope.
	standing.Tenure
	// FollowsTerm reports that another session held the election in a term when this router learned of the tenure. It
	// matters only for a tenure without a term, which has made no claim.
	FollowsTerm bool
}

// Counts reports whether a tenure is taken into account. Unless the election is strict, that of a router out of reach is
// not, so that each side of a split can go on.
func (r Record) Counts(strict bool) bool { return strict || r.Member.Up.Load() }

// tenure is a record of any router that is not in phase Standby.
type tenure struct {
	Record
	territory *Territory
	// voted reports that this router has voted for the tenure in its present term.
	voted bool
}

type tenureKey struct {
	Seat
	member member.ID
}

// Observe must be called with each change of a tenure, of this router too. A record that was removed is in phase Standby.
func (l *Ledger) Observe(election Key, r Record) {
	key := tenureKey{Seat{election, r.Session}, r.Member.ID}
	t := l.territories.tenures[key]
	if t == nil {
		t = &tenure{Record: Record{Member: r.Member, Session: r.Session, FollowsTerm: r.FollowsTerm}}
	}
	t.Stamp = r.Stamp
	if t.Tenure == r.Tenure {
		return
	}
	l.maxTerm = max(l.maxTerm, r.Term)
	if t.Term != r.Term {
		l.endedTerm = max(l.endedTerm, t.Term)
		t.voted = false
	}
	if r.Phase.Holds() || r.Phase == standing.HandedOver {
		l.NoteLargestTerm(election, r.Term)
	}
	if r.Member == l.self {
		l.reviewBallot(key.Seat, t.Tenure, r.Tenure)
	}
	t.Place = r.Place
	t.Tenure = r.Tenure
	if r.Phase == standing.Standby {
		delete(l.territories.tenures, key)
		l.move(t, nil)
		return
	}
	l.territories.tenures[key] = t
	l.move(t, l.territories.acquire(election, l.scopeOf(key.Seat, t)))
}

// move gives a tenure another territory, or none.
func (l *Ledger) move(t *tenure, to *Territory) {
	from := t.territory
	t.territory = to
	if to != nil && to != from {
		to.tenures = append(to.tenures, t)
	}
	if from == nil {
		return
	}
	if to != from {
		from.tenures = without(from.tenures, t)
	}
	l.noteChange(from)
}

// noteChange wakes the seats that wait for a territory, and removes it if it is empty.
func (l *Ledger) noteChange(t *Territory) {
	waiting := t.Waiting()
	t.waiting = nil
	for _, seat := range waiting {
		l.host.Wake(seat)
	}
	l.territories.release(t)
}

// scopeOf returns the encoded scope of a tenure.
func (l *Ledger) scopeOf(seat Seat, t *tenure) cbor.ByteString {
	if !seat.Election.IsService() || t.Scope != "" {
		return t.Scope
	}
	return l.host.RegisteredScope(seat)
}

// NoteRegistered must be called when the result of Host.RegisteredScope may have changed for a session of a router.
func (l *Ledger) NoteRegistered(seat Seat, at *registry.Member) {
	key := tenureKey{seat, at.ID}
	t := l.territories.tenures[key]
	if t != nil && t.Scope == "" {
		l.territories.unscoped[key] = struct{}{}
	}
}

// updateScopes brings the tenures in territories.unscoped up to date. It is put off until they are read, since a session
// may register thousands of procedures in one step.
func (l *Ledger) updateScopes() {
	all := &l.territories
	if len(all.unscoped) == 0 {
		return
	}
	keys := slices.SortedFunc(maps.Keys(all.unscoped), func(a, b tenureKey) int { return compareSeats(a.Seat, b.Seat) })
	clear(all.unscoped)
	for _, key := range keys {
		t := all.tenures[key]
		if t != nil {
			l.move(t, all.acquire(key.Election, l.scopeOf(key.Seat, t)))
		}
	}
}

// find returns the tenure of a session of a router, or nil.
func (l *Ledger) find(seat Seat, at *registry.Member) *tenure {
	l.updateScopes()
	return l.territories.tenures[tenureKey{seat, at.ID}]
}

// TenureOf returns the tenure of a session of a router, and its territory. That is nil if the session has no tenure.
func (l *Ledger) TenureOf(seat Seat, at *registry.Member) (Record, *Territory) {
	t := l.find(seat, at)
	if t == nil {
		return Record{}, nil
	}
	return t.Record, t.territory
}
