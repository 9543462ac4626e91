package tenure

import (
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Record is one session's state in the election of an active callee, as the session's router announces it to the other
// routers.
type Record struct {
	Member  *registry.Member
	Session wamp.ID
	// RegistrationSeq is the sequence number of the session's registration, by which a VoteRequest identifies it. Position is the
	// session's position in the order in which standbys take over; it is only stored for callers of [ScopeState.AnyRecord].
	RegistrationSeq, Position uint64
	// Of the embedded election state, this package uses only the fields Phase, Term, Scope and StateProcedure.
	registry.Tenure
	// HadElectedRival applies to a callee that became active by its invocation policy, without a vote. It is true if another
	// callee had already been elected for the procedure when this router learned of the unelected one. This router then
	// refuses to vote for the unelected callee.
	HadElectedRival bool
}

// IsRelevant reports whether an election must take r's session into account. Unless the election needs a majority (strict),
// sessions at unreachable routers are ignored, so that each side of a network partition can elect a callee.
func (r Record) IsRelevant(strict bool) bool { return strict || r.Member.Up.Load() }

// tenure is the election state of a session, at any router, that is collecting votes, is the active callee, or has just
// handed over to a successor.
type tenure struct {
	Record
	scopeState *ScopeState
	// voted is true if this router has voted for the session in the session's current term.
	voted bool
}

type tenureKey struct {
	CandidateID
	member member.ID
}

// Observe stores a session's changed election state r. It must be called for each change of that state in a local or remote
// session, unless the session is and remains a standby. A removed session is passed with phase Standby.
func (l *Ledger) Observe(election Key, r Record) {
	key := tenureKey{CandidateID{election, r.Session}, r.Member.ID}
	t := l.scopes.tenures[key]
	if t == nil {
		t = &tenure{Member: r.Member, Session: r.Session, HadElectedRival: r.HadElectedRival}
	}
	t.RegistrationSeq = r.RegistrationSeq
	if t.Tenure == r.Tenure {
		return
	}
	l.maxTerm = max(l.maxTerm, r.Term)
	if t.Term != r.Term {
		l.endedTerm = max(l.endedTerm, t.Term)
		t.voted = false
	}
	if r.Phase.Holds() || r.Phase == registry.HandedOver {
		l.NoteLargestTerm(election, r.Term)
	}
	if r.Member == l.self {
		l.updateBallot(key.CandidateID, t.Tenure, r.Tenure)
	}
	t.Position = r.Position
	t.Tenure = r.Tenure
	if r.Phase == registry.Standby {
		delete(l.scopes.tenures, key)
		l.move(t, nil)
		return
	}
	l.scopes.tenures[key] = t
	l.move(t, l.scopes.acquire(election, t.Scope))
	if r.Phase != registry.Claiming {
		l.noteHeld(t.scopeState, r.Term)
	}
}

// move changes the set of procedures under which the session state t is indexed, and wakes the sessions that wait on the old
// set. to is the new set, or nil.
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

// noteChange must be called when the election state or lease for the set of procedures t has changed. It wakes the sessions
// that wait for such a change, and removes t from the ledger if no session or lease refers to it.
func (l *Ledger) noteChange(t *ScopeState) {
	waiting := t.Waiting()
	t.waiting = nil
	for _, candidateID := range waiting {
		l.host.Wake(candidateID)
	}
	l.scopes.release(t)
}

// find returns the election state that the given router has published for one of its sessions, or nil if the session is a
// standby or unknown.
func (l *Ledger) find(candidateID CandidateID, at *registry.Member) *tenure {
	return l.scopes.tenures[tenureKey{candidateID, at.ID}]
}

// TenureOf returns the election state of a session at the given router, and the set of procedures for which the session is,
// or wants to become, the active callee. The set is nil if the session is a standby or unknown.
func (l *Ledger) TenureOf(candidateID CandidateID, at *registry.Member) (Record, *ScopeState) {
	t := l.find(candidateID, at)
	if t == nil {
		return Record{}, nil
	}
	return t.Record, t.scopeState
}
