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

// Record is the election state that a router publishes for one of its sessions.
type Record struct {
	Member  *registry.Member
	Session wamp.ID
	// Stamp identifies the record in a VoteRequest. Position is the session's position in the order of succession; the
	// ledger only stores it for callers of [ScopeState.Has].
	Stamp, Position uint64
	// The ledger uses only the fields Phase, Term and Scope.
	standing.Tenure
	// FollowsTerm is true if another session was already elected when this router learned of the record. It matters only for
	// a callee that became active without a vote, and so has no term.
	FollowsTerm bool
}

// IsRelevant reports whether the election must take the record into account. Unless the election needs a majority (strict),
// the records of unreachable routers are ignored, so that each side of a network partition can elect a callee.
func (r Record) IsRelevant(strict bool) bool { return strict || r.Member.Up.Load() }

// tenure is the record of a session, at any router, that is claiming, holding or handing over an election.
type tenure struct {
	Record
	scopeState *ScopeState
	// voted is true if this router has voted for the session in the record's current term.
	voted bool
}

type tenureKey struct {
	Seat
	member member.ID
}

// Observe applies a session's changed election state r to the ledger. It must be called whenever the claim or term of a
// local or remote session changes. A removed session is passed with phase Standby.
func (l *Ledger) Observe(election Key, r Record) {
	key := tenureKey{Seat{election, r.Session}, r.Member.ID}
	t := l.scopes.tenures[key]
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
		l.updateBallot(key.Seat, t.Tenure, r.Tenure)
	}
	t.Position = r.Position
	t.Tenure = r.Tenure
	if r.Phase == standing.Standby {
		delete(l.scopes.tenures, key)
		l.move(t, nil)
		return
	}
	l.scopes.tenures[key] = t
	l.move(t, l.scopes.acquire(election, l.scopeOf(key.Seat, t)))
}

// move detaches t from its current set of procedures and attaches it to the set to, which may be nil.
func (l *Ledger) move(t *tenure, to *ScopeState) {
	from := t.scopeState
	t.scopeState = to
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

// noteChange wakes the sessions that wait for a change of the set of procedures t, and removes t if no claim, term or lease
// uses it.
func (l *Ledger) noteChange(t *ScopeState) {
	waiting := t.Waiting()
	t.waiting = nil
	for _, seat := range waiting {
		l.host.Wake(seat)
	}
	l.scopes.release(t)
}

// scopeOf returns the encoded set of procedures that t covers. If the record of a service has no scope, the session's
// registered procedures are used.
func (l *Ledger) scopeOf(seat Seat, t *tenure) cbor.ByteString {
	if !seat.Election.IsService() || t.Scope != "" {
		return t.Scope
	}
	return l.host.RegisteredScope(seat)
}

// NoteRegistered must be called when a session at the router at may have registered or unregistered procedures of a service,
// as returned by Host.RegisteredScope.
func (l *Ledger) NoteRegistered(seat Seat, at *registry.Member) {
	key := tenureKey{seat, at.ID}
	t := l.scopes.tenures[key]
	if t != nil && t.Scope == "" {
		l.scopes.unscoped[key] = struct{}{}
	}
}

// updateScopes infers from a session's registrations which procedures its claim or term covers, if its router does not
// publish that. This is done lazily, before a read, since a session may register thousands of procedures in one step.
func (l *Ledger) updateScopes() {
	all := &l.scopes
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

// find returns the election state that the router at has published for a session, or nil if the session is a standby or
// unknown.
func (l *Ledger) find(seat Seat, at *registry.Member) *tenure {
	l.updateScopes()
	return l.scopes.tenures[tenureKey{seat, at.ID}]
}

// TenureOf returns the election state that the router at has published for a session, and the set of procedures that the
// session claims or serves. The set is nil if the session is a standby or unknown.
func (l *Ledger) TenureOf(seat Seat, at *registry.Member) (Record, *ScopeState) {
	t := l.find(seat, at)
	if t == nil {
		return Record{}, nil
	}
	return t.Record, t.scopeState
}
