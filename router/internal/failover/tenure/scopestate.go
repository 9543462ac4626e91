package tenure

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/fxamacker/cbor/v2"
	"github.com/google/btree"

	"github.com/wamp-operator/wamp-operator/internal/rules/services"
)

// ScopeState tracks one set of procedures in one election: the sessions that are collecting votes for it, serving it or
// handing it over, and the lease that covers it. It exists while there is such a session or lease. Its overlaps with other
// sets are computed once, when it is added, and do not depend on this router's configuration.
type ScopeState struct {
	election Key
	scope    Scope
	// encoded is the set of procedures in CBOR, as routers publish it. It is empty in the election of a single procedure.
	encoded cbor.ByteString
	// overlaps lists this set of procedures, the other sets of its election, and all sets that share a procedure with it.
	overlaps []*ScopeState
	tenures  []*tenure
	lease    *lease
	// waiting holds the sessions to wake when the election state of these procedures changes or their lease ends; see
	// WakeOnChange.
	waiting map[CandidateID]struct{}
}

// Election returns the key of the election that this set of procedures belongs to.
func (s *ScopeState) Election() Key { return s.election }

// Scope returns the set of procedures.
func (s *ScopeState) Scope() Scope { return s.scope }

// Leased reports whether a session holds a lease that covers this set of procedures.
func (s *ScopeState) Leased() bool { return s.lease != nil }

// AnyRecord reports whether the predicate is true for any session that is collecting votes for this set of procedures, serving it
// or handing it over.
func (s *ScopeState) AnyRecord(which func(Record) bool) bool {
	return slices.ContainsFunc(s.tenures, func(other *tenure) bool { return which(other.Record) })
}

// Overlaps reports whether s and other belong to the same election, or share a procedure.
func (s *ScopeState) Overlaps(other *ScopeState) bool { return slices.Contains(s.overlaps, other) }

// WakeOnChange subscribes a session to one call of Host.Wake, which is made when the election state of these procedures changes or
// their lease ends. It does not block.
func (s *ScopeState) WakeOnChange(candidateID CandidateID) {
	if s.waiting == nil {
		s.waiting = map[CandidateID]struct{}{}
	}
	s.waiting[candidateID] = struct{}{}
}

// Waiting returns the sessions that wait for a change in the election state or lease of these procedures, sorted.
func (s *ScopeState) Waiting() []CandidateID {
	return slices.SortedFunc(maps.Keys(s.waiting), compareCandidates)
}

// scopeIndex finds elections that compete for the same procedures. It indexes, by election and by URI, each set of
// procedures that is being voted on, has an elected callee or is covered by a lease.
type scopeIndex struct {
	byElection map[Key][]*ScopeState
	tenures    map[tenureKey]*tenure
	// parts holds every procedure and pattern of every indexed set. headLengths maps a length to the number of patterns
	// whose literal prefix has that length.
	parts       *btree.BTreeG[indexEntry]
	headLengths map[int]int
}

// indexEntry represents one procedure or pattern of a set of procedures in the B-tree that finds overlapping sets. Entries
// are sorted by realm and by uriPrefix, the literal prefix of their URIs.
type indexEntry struct {
	key        Key
	uriPrefix  string
	pattern    bool
	scopeState *ScopeState // nil if the entry is only a search key
}

func newScopeIndex() scopeIndex {
	return scopeIndex{
		byElection: map[Key][]*ScopeState{}, tenures: map[tenureKey]*tenure{},
		parts: btree.NewG(16, isBefore), headLengths: map[int]int{},
	}
}

func isBefore(a, b indexEntry) bool {
	order := cmp.Or(cmp.Compare(a.key.Realm, b.key.Realm), cmp.Compare(a.uriPrefix, b.uriPrefix))
	switch {
	case order != 0:
		return order < 0
	case a.scopeState == nil || b.scopeState == nil:
		return b.scopeState != nil
	}
	order = cmp.Or(a.key.Compare(b.key), a.scopeState.election.Compare(b.scopeState.election))
	return cmp.Or(order, cmp.Compare(a.scopeState.encoded, b.scopeState.encoded)) < 0
}

func (s Scope) indexEntries(owner *ScopeState) (parts []indexEntry) {
	for _, key := range s.Procedures {
		parts = append(parts, indexEntry{key: key, uriPrefix: key.URI, scopeState: owner})
	}
	for _, key := range s.Patterns {
		parts = append(parts, indexEntry{key: key, uriPrefix: literalPrefix(key), pattern: true, scopeState: owner})
	}
	return parts
}

func (e indexEntry) overlaps(b indexEntry) bool {
	switch {
	case e.pattern && b.pattern:
		return services.Overlap(asEntry(e.key), asEntry(b.key))
	case e.pattern:
		return Selects(e.key, b.key)
	case b.pattern:
		return Selects(b.key, e.key)
	}
	return e.key == b.key
}

// find returns the state of the encoded set of procedures in election, or nil.
func (all *scopeIndex) find(election Key, encoded cbor.ByteString) *ScopeState {
	for _, t := range all.byElection[election] {
		if t.encoded == encoded {
			return t
		}
	}
	return nil
}

// search returns all sets of procedures in election, and the sets in other elections that share a procedure with scope.
func (all *scopeIndex) search(election Key, scope Scope) []*ScopeState {
	found := slices.Clone(all.byElection[election])
	seen := map[*ScopeState]bool{}
	for _, own := range scope.indexEntries(nil) {
		visit := func(head string, matches func(other string) bool) {
			all.parts.AscendGreaterOrEqual(indexEntry{key: own.key, uriPrefix: head}, func(other indexEntry) bool {
				if other.key.Realm != own.key.Realm || !matches(other.uriPrefix) {
					return false
				}
				if other.scopeState.election != election && !seen[other.scopeState] && own.overlaps(other) {
					seen[other.scopeState] = true
					found = append(found, other.scopeState)
				}
				return true
			})
		}
		for length := range len(own.uriPrefix) {
			if all.headLengths[length] > 0 {
				visit(own.uriPrefix[:length], func(other string) bool { return other == own.uriPrefix[:length] })
			}
		}
		visit(own.uriPrefix, func(other string) bool {
			return other == own.uriPrefix || (own.pattern && strings.HasPrefix(other, own.uriPrefix))
		})
	}
	return found
}

// acquire returns the state of the encoded set of procedures in election, and creates it if needed.
func (all *scopeIndex) acquire(election Key, encoded cbor.ByteString) *ScopeState {
	t := all.find(election, encoded)
	if t != nil {
		return t
	}
	t = &ScopeState{election: election, encoded: encoded, scope: scopeIn(election, encoded)}
	t.overlaps = all.search(election, t.scope)
	for _, other := range t.overlaps {
		other.overlaps = append(other.overlaps, t)
	}
	t.overlaps = append(t.overlaps, t)
	all.byElection[election] = append(all.byElection[election], t)
	all.addParts(t)
	return t
}

// addParts makes search find t by its procedures and patterns.
func (all *scopeIndex) addParts(t *ScopeState) {
	for _, p := range t.scope.indexEntries(t) {
		all.parts.ReplaceOrInsert(p)
		if p.pattern {
			all.headLengths[len(p.uriPrefix)]++
		}
	}
}

func scopeIn(election Key, encoded cbor.ByteString) Scope {
	if !election.IsService() {
		return ScopeOf(election)
	}
	return decodeScope(election.Realm, encoded)
}

// release removes the set of procedures t from the index if no session or lease refers to it.
func (all *scopeIndex) release(t *ScopeState) {
	if len(t.tenures) > 0 || t.lease != nil {
		return
	}
	for _, other := range t.overlaps {
		if other != t {
			other.overlaps = without(other.overlaps, t)
		}
	}
	all.byElection[t.election] = without(all.byElection[t.election], t)
	if len(all.byElection[t.election]) == 0 {
		delete(all.byElection, t.election)
	}
	for _, p := range t.scope.indexEntries(t) {
		all.parts.Delete(p)
		if p.pattern {
			all.headLengths[len(p.uriPrefix)]--
		}
	}
}

func without[T comparable](list []T, value T) []T {
	return slices.DeleteFunc(list, func(other T) bool { return other == value })
}

// Overlapping returns the sets of procedures whose callees or leases can conflict with a candidate: all sets of the
// candidate's election, and the sets of other elections that share a procedure with it. The parameter encoded holds the
// candidate's procedures, and is empty in the election of a single procedure. The result must not be modified, and is valid
// until l next changes.
func (l *Ledger) Overlapping(election Key, encoded cbor.ByteString) []*ScopeState {
	all := &l.scopes
	if len(all.byElection) == 0 {
		return all.byElection[election]
	}
	t := all.find(election, encoded)
	if t != nil {
		return t.overlaps
	}
	return all.search(election, scopeIn(election, encoded))
}

func (l *Ledger) overlapsOf(t *ScopeState) []*ScopeState { return l.Overlapping(t.election, t.encoded) }
