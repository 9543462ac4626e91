package tenure

import (
	"slices"

	"github.com/fxamacker/cbor/v2"
)

// An instance with state needs to know whether another instance has been active since its own last term. So its claim asks
// the voters for the latest term in which they have seen a holder of one procedure. Package election lets a holder load
// only after the routers that back it have seen it. In a strict election, one of them is a voter of each later claim.

// maxRetiredScopes limits for how many outdated sets of procedures the latest term is remembered.
const maxRetiredScopes = 1024

// heldScope is a set of procedures with the latest term in which it has had a holder.
type heldScope struct {
	scope   Scope
	encoded cbor.ByteString
	term    uint64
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
		l.retire(older)
	}
}

// retire keeps the term of a set of procedures that an edit has replaced, since the procedures may be in another set now.
func (l *Ledger) retire(old heldScope) {
	isKnown := func(other heldScope) bool { return other.term == old.term && other.encoded == old.encoded }
	if old.term == 0 || slices.ContainsFunc(l.retiredScopes, isKnown) {
		return
	}
	excess := max(len(l.retiredScopes)+1-maxRetiredScopes, 0)
	l.retiredScopes = append(l.retiredScopes[excess:], old)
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
