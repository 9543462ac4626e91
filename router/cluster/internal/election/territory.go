package election

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/fxamacker/cbor/v2"
	"github.com/google/btree"

	"github.com/wamp-operator/wamp-operator/internal/services"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/member"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// territory is a scope in an election, with the tenures and the lease that have it. It exists while it has one of these.
// Which territories overlap is found once, when one is added, and does not depend on the declarations of this router.
type territory struct {
	election Key
	scope    Scope
	// encoded is the scope as it stands in records. It is empty in the election of a procedure.
	encoded cbor.ByteString
	// overlaps has the territory itself, the others of its election, and all that have a procedure in common with it.
	overlaps []*territory
	tenures  []*tenure
	lease    *lease
	// waiting has the candidates that are derived again at the next change of the tenures or the lease.
	waiting map[seatKey]struct{}
}

type seatKey struct {
	election Key
	session  wamp.ID
}

// tenure is a record of any router that is not in phase Standby.
type tenure struct {
	territory *territory
	member    *registry.Member
	session   wamp.ID
	place     uint64
	standing.Tenure
	// voted reports that this router has voted for the tenure in its present term.
	voted bool
	// followsTerm reports that another callee had the list in a term when this router learned of the tenure. It matters
	// only for a tenure without a term, which has made no claim.
	followsTerm bool
}

type tenureKey struct {
	seatKey
	member member.ID
}

// territories indexes all territories.
type territories struct {
	byElection map[Key][]*territory
	tenures    map[tenureKey]*tenure
	// unscoped has the tenures in services at routers that publish no scope, and whose procedures have changed. Their scope
	// is what their session has registered.
	unscoped map[tenureKey]struct{}
	// parts has each procedure and pattern of each scope. headLengths counts the patterns by the length of their head.
	parts       *btree.BTreeG[part]
	headLengths map[int]int
}

// part is a procedure or pattern of a scope, ordered by the text with which its URIs begin.
type part struct {
	key       Key
	head      string
	pattern   bool
	territory *territory // nil in a search
}

func newTerritories() territories {
	return territories{
		byElection: map[Key][]*territory{}, tenures: map[tenureKey]*tenure{},
		parts: btree.NewG(16, isBefore), headLengths: map[int]int{},
	}
}

func isBefore(a, b part) bool {
	order := cmp.Or(cmp.Compare(a.key.Realm, b.key.Realm), cmp.Compare(a.head, b.head))
	switch {
	case order != 0:
		return order < 0
	case a.territory == nil || b.territory == nil:
		return b.territory != nil
	}
	order = cmp.Or(compareKeys(a.key, b.key), compareKeys(a.territory.election, b.territory.election))
	return order < 0 || order == 0 && a.territory.encoded < b.territory.encoded
}

func (s Scope) parts(owner *territory) (parts []part) {
	for _, key := range s.Procedures {
		parts = append(parts, part{key: key, head: key.URI, territory: owner})
	}
	for _, key := range s.Patterns {
		parts = append(parts, part{key: key, head: head(key), pattern: true, territory: owner})
	}
	return parts
}

func (a part) overlaps(b part) bool {
	switch {
	case a.pattern && b.pattern:
		return services.Overlap(asEntry(a.key), asEntry(b.key))
	case a.pattern:
		return selects(a.key, b.key)
	case b.pattern:
		return selects(b.key, a.key)
	}
	return a.key == b.key
}

// find returns the territory of a scope in an election, or nil.
func (all *territories) find(election Key, encoded cbor.ByteString) *territory {
	for _, t := range all.byElection[election] {
		if t.encoded == encoded {
			return t
		}
	}
	return nil
}

// search returns the territories that a scope in an election overlaps.
func (all *territories) search(election Key, scope Scope) []*territory {
	found := slices.Clone(all.byElection[election])
	seen := map[*territory]bool{}
	for _, own := range scope.parts(nil) {
		visit := func(head string, matches func(other string) bool) {
			all.parts.AscendGreaterOrEqual(part{key: own.key, head: head}, func(other part) bool {
				if other.key.Realm != own.key.Realm || !matches(other.head) {
					return false
				}
				if other.territory.election != election && !seen[other.territory] && own.overlaps(other) {
					seen[other.territory] = true
					found = append(found, other.territory)
				}
				return true
			})
		}
		for length := range len(own.head) {
			if all.headLengths[length] > 0 {
				visit(own.head[:length], func(other string) bool { return other == own.head[:length] })
			}
		}
		visit(own.head, func(other string) bool { return other == own.head || own.pattern && strings.HasPrefix(other, own.head) })
	}
	return found
}

// acquire returns the territory of a scope in an election, and adds it if there is none.
func (all *territories) acquire(election Key, encoded cbor.ByteString) *territory {
	t := all.find(election, encoded)
	if t != nil {
		return t
	}
	t = &territory{election: election, encoded: encoded, scope: scopeIn(election, encoded)}
	t.overlaps = all.search(election, t.scope)
	for _, other := range t.overlaps {
		other.overlaps = append(other.overlaps, t)
	}
	t.overlaps = append(t.overlaps, t)
	all.byElection[election] = append(all.byElection[election], t)
	for _, p := range t.scope.parts(t) {
		all.parts.ReplaceOrInsert(p)
		if p.pattern {
			all.headLengths[len(p.head)]++
		}
	}
	return t
}

func scopeIn(election Key, encoded cbor.ByteString) Scope {
	if !election.IsService() {
		return scopeOfProcedure(election)
	}
	return decodeScope(election.Realm, encoded)
}

// release removes a territory if it has neither a tenure nor a lease.
func (all *territories) release(t *territory) {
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
	for _, p := range t.scope.parts(t) {
		all.parts.Delete(p)
		if p.pattern {
			all.headLengths[len(p.head)]--
		}
	}
}

func without[T comparable](list []T, value T) []T {
	return slices.DeleteFunc(list, func(other T) bool { return other == value })
}

// overlapping returns the territories that a scope in an election overlaps.
func (m *Machine) overlapping(election Key, encoded cbor.ByteString) []*territory {
	m.scopeOlderTenures()
	all := &m.territories
	if len(all.byElection) == 0 {
		return nil
	}
	if m.table.Flaw.Is(flaw.NoOverlap) {
		return all.byElection[election]
	}
	t := all.find(election, encoded)
	if t != nil {
		return t.overlaps
	}
	return all.search(election, scopeIn(election, encoded))
}

// tenureOf returns the tenure of a record, or nil.
func (m *Machine) tenureOf(election Key, e *registry.Entry) *tenure {
	m.scopeOlderTenures()
	return m.territories.tenures[tenureKey{seatKey{election, e.Session}, e.Member.ID}]
}

// waitFor derives a candidate again when a territory changes.
func waitFor(t *territory, c *candidate) { add(&t.waiting, seatKey{c.key, c.entry.Session}) }

// noteChange wakes the candidates that wait for a territory, and removes it if it is empty.
func (m *Machine) noteChange(t *territory) {
	waiting := slices.SortedFunc(maps.Keys(t.waiting), func(a, b seatKey) int {
		return cmp.Or(compareKeys(a.election, b.election), cmp.Compare(a.session, b.session))
	})
	t.waiting = nil
	for _, seat := range waiting {
		m.wakeSession(seat.election, seat.session)
	}
	m.territories.release(t)
}

// noteTenure keeps the tenures and the terms in step with a record. Either entry may be nil. list is from before the change.
func (m *Machine) noteTenure(el *election, list *registry.CalleeList, old, next *registry.Entry) {
	var before, after standing.Tenure
	if old != nil {
		before = old.Standing().Tenure
	}
	if next != nil {
		after = next.Standing().Tenure
	}
	if before == after {
		return
	}
	m.maxTerm = max(m.maxTerm, after.Term)
	if before.Term != after.Term {
		m.endedTerm = max(m.endedTerm, before.Term)
	}
	if after.Phase.Holds() || after.Phase == standing.HandedOver {
		el.largestTerm = max(el.largestTerm, after.Term)
	}
	e := cmp.Or(next, old)
	key := tenureKey{seatKey{el.key, e.Session}, e.Member.ID}
	t := m.territories.tenures[key]
	if after.Phase == standing.Standby {
		delete(m.territories.tenures, key)
		m.moveTenure(t, nil)
		return
	}
	if t == nil {
		t = &tenure{member: e.Member, session: e.Session}
		if after.Term == 0 {
			holder := holderOf(list)
			t.followsTerm = holder != nil && holder.Session != e.Session && list.Tenure(holder).Term != 0
		}
		m.territories.tenures[key] = t
	}
	t.voted = t.voted && t.Term == after.Term
	t.place = e.Place()
	t.Tenure = after
	m.moveTenure(t, m.territories.acquire(el.key, m.scopeOfTenure(el.key, t)))
}

// moveTenure gives a tenure another territory, or none.
func (m *Machine) moveTenure(t *tenure, to *territory) {
	if t == nil {
		return
	}
	from := t.territory
	t.territory = to
	if to != nil && to != from {
		to.tenures = append(to.tenures, t)
	}
	if from != nil && to != from {
		from.tenures = without(from.tenures, t)
	}
	if from != nil {
		m.noteChange(from)
	}
}

// scopeOfTenure returns the encoded scope of a tenure in an election.
func (m *Machine) scopeOfTenure(election Key, t *tenure) cbor.ByteString {
	if !election.IsService() || t.Scope != "" {
		return t.Scope
	}
	return newScope(m.proceduresOf(election, t.session), nil).encode()
}

// scopeOlderTenures updates the scopes in territories.unscoped.
func (m *Machine) scopeOlderTenures() {
	if len(m.territories.unscoped) == 0 {
		return
	}
	keys := slices.SortedFunc(maps.Keys(m.territories.unscoped), func(a, b tenureKey) int {
		return cmp.Or(compareKeys(a.election, b.election), cmp.Compare(a.session, b.session))
	})
	m.territories.unscoped = nil
	for _, key := range keys {
		t := m.territories.tenures[key]
		if t != nil {
			m.moveTenure(t, m.territories.acquire(key.election, m.scopeOfTenure(key.election, t)))
		}
	}
}
