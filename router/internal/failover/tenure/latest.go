package tenure

import (
	"time"

	"github.com/fxamacker/cbor/v2"
)

// An instance with state needs to know whether another instance has been active since its own last term. So its claim asks
// the voters for the latest term in which they have seen a holder of one procedure. Package election lets a holder load
// only after the routers that back it have seen it. In a strict election, one of them is a voter of each later claim.

const (
	// retiredFor is how long the latest term of an outdated set of procedures is remembered. An instance that returns later cannot
	// prove that its state of that set is current, and loads.
	retiredFor = time.Hour
	// expiryInterval is the time between two searches for expired sets, each of which visits all sets.
	expiryInterval = time.Minute
)

// heldScope is a set of procedures with the latest term in which it has had a holder.
type heldScope struct {
	scope   Scope
	encoded cbor.ByteString
	term    uint64
	// expiresAt is set once the set is retired.
	expiresAt time.Time
}

// retiredKey identifies a retired set of procedures.
type retiredKey struct {
	election Key
	encoded  cbor.ByteString
}

// noteHeld records that the procedures of state have had a holder in term.
func (l *Ledger) noteHeld(state *ScopeState, term uint64) {
	older := l.heldScopes[state.election]
	newer := heldScope{scope: state.scope, encoded: state.encoded, term: term}
	if older.term > newer.term {
		older, newer = newer, older
	}
	l.heldScopes[state.election] = newer
	if older.encoded != newer.encoded {
		l.retire(state.election, older)
	}
}

// retire keeps the term of a set of procedures that an edit has replaced, since the procedures may be in another set now.
func (l *Ledger) retire(election Key, old heldScope) {
	key := retiredKey{election, old.encoded}
	if old.term > l.retiredScopes[key].term {
		old.expiresAt = l.now.Add(retiredFor)
		l.retiredScopes[key] = old
	}
}

// expireRetiredScopes drops the retired sets whose time is up. Each passes its term on to the older sets that share a procedure
// with it, since those would otherwise count as that procedure's latest.
func (l *Ledger) expireRetiredScopes() {
	if len(l.retiredScopes) == 0 || l.now.Before(l.nextExpiry) {
		return
	}
	l.nextExpiry = l.now.Add(expiryInterval)
	expired := newScopeIndex()
	terms := map[*ScopeState]uint64{}
	for key, held := range l.retiredScopes {
		if !l.now.Before(held.expiresAt) {
			state := &ScopeState{election: key.election, encoded: key.encoded, scope: held.scope}
			expired.addParts(state)
			terms[state] = held.term
			delete(l.retiredScopes, key)
		}
	}
	if len(terms) == 0 {
		return
	}
	supersede := func(held heldScope) heldScope {
		for _, state := range expired.search(Key{}, held.scope) {
			held.term = max(held.term, terms[state])
		}
		return held
	}
	for election, held := range l.heldScopes {
		l.heldScopes[election] = supersede(held)
	}
	for key, held := range l.retiredScopes {
		l.retiredScopes[key] = supersede(held)
	}
}

// latestTermOf returns the latest term in which this router knows procedure to have had a holder, or 0. election is the
// procedure's present election.
func (l *Ledger) latestTermOf(election, procedure Key) (latest uint64) {
	// The procedures of a term that only another router has reported are unknown, so assume that they include procedure.
	if reported := l.largestTerms[election]; reported > l.heldScopes[election].term {
		latest = reported
	}
	note := func(held heldScope) {
		if held.term > latest && held.scope.Contains(procedure) {
			latest = held.term
		}
	}
	for _, held := range l.heldScopes {
		note(held)
	}
	for _, held := range l.retiredScopes {
		note(held)
	}
	return latest
}

// OnLatestTerm records what a voter knows of the StateProcedure of a local claim.
func (l *Ledger) OnLatestTerm(answer *LatestTerm) {
	b := l.ballots[answer.CandidateID]
	if b != nil && b.term == answer.Claim {
		b.latestTerm = max(b.latestTerm, answer.Latest)
	}
}

// LatestTerm returns the latest term in which the StateProcedure of a local claim has had a holder, as far as this router and
// the voters know, or 0. It must be called when the claim has won, and before that is published.
func (l *Ledger) LatestTerm(candidateID CandidateID) uint64 {
	t, b := l.findLocal(candidateID)
	return max(b.latestTerm, l.latestTermOf(candidateID.Election, t.StateProcedure))
}
