package waiting

import (
	"cmp"
	"strings"

	"github.com/google/btree"

	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// queueIndex is a set of queues, sorted by the part of their URI before any wildcard, and then by the whole URI.
type queueIndex = btree.BTreeG[*Queue]

func newQueueIndex() *queueIndex {
	const degree = 8
	return btree.NewG(degree, func(a, b *Queue) bool {
		return cmp.Or(cmp.Compare(literalPrefix(a.Key), literalPrefix(b.Key)), cmp.Compare(a.Key.URI, b.Key.URI)) < 0
	})
}

// ascendFrom visits the queues in index in order, until visit returns false. It skips those whose URI, up to any wildcard,
// sorts before start.
func ascendFrom(index *queueIndex, start string, visit func(*Queue) bool) {
	index.AscendGreaterOrEqual(&Queue{Key: registry.ProcedureKey{Match: wamp.Exact, URI: start}}, visit)
}

// ProcedureCreated records that a procedure's first callee has registered. The procedure may take over calls from the queues
// of other procedures.
func (m *Machine) ProcedureCreated(key registry.ProcedureKey) {
	if key.Match == wamp.Exact {
		wider := m.table.MatchPattern(key.Realm, key.URI)
		if wider != nil && m.queues[wider.Key] != nil {
			m.queues[wider.Key].invalidate()
		}
		return
	}
	m.lastCollectedPattern = nil
	m.markUnservedDirty(key)
	if key.Match == wamp.Prefix { // a prefix has priority over shorter prefixes and all wildcards
		shorter := key
		for length := range len(key.URI) {
			shorter.URI = key.URI[:length]
			q := m.queues[shorter]
			if q != nil {
				q.invalidate()
			}
		}
	}
	m.invalidateWildcards(key)
}

// invalidateWildcards reroutes the calls of the wildcard patterns that may overlap the new pattern key. Two patterns can
// only overlap if the fixed prefix of one begins with the fixed prefix of the other.
func (m *Machine) invalidateWildcards(key registry.ProcedureKey) {
	if m.wildcards.Len() == 0 {
		return
	}
	start := literalPrefix(key)
	for length := range len(start) + 1 {
		ascendFrom(m.wildcards, start[:length], func(q *Queue) bool {
			other := literalPrefix(q.Key)
			overlaps := other == start[:length] || length == len(start) && strings.HasPrefix(other, start)
			if overlaps && q.Key != key {
				q.invalidate()
			}
			return overlaps
		})
	}
}

// literalPrefix returns the prefix that all URIs matching key have in common.
func literalPrefix(key registry.ProcedureKey) string {
	switch {
	case key.Match != wamp.Wildcard:
		return key.URI
	case strings.HasPrefix(key.URI, "."):
		return ""
	}
	start, _, _ := strings.Cut(key.URI, "..")
	return start
}

// markUnservedDirty schedules the call queues of the URIs that have no callee and match the pattern key. Some of these
// queues may be waiting for calls that were sent earlier to be delivered or returned. The result lists the paths that those
// calls took.
func (m *Machine) markUnservedDirty(key registry.ProcedureKey) (recalling []Path) {
	start := literalPrefix(key)
	ascendFrom(m.unserved, start, func(q *Queue) bool {
		if pattern.Matches(key.Match, key.URI, q.Key.URI) {
			q.markDirty()
			if q.probe != nil {
				recalling = append(recalling, q.probe.pending...)
			}
		}
		return strings.HasPrefix(q.Key.URI, start)
	})
	return recalling
}

// indexFor returns the index that q belongs in: that of wildcard patterns, that of exact URIs without callees, or nil.
func (m *Machine) indexFor(q *Queue) *queueIndex {
	switch {
	case q.Key.Match == wamp.Wildcard:
		return m.wildcards
	case q.Key.Match == wamp.Exact && q.procedure == nil:
		return m.unserved
	}
	return nil
}

// setIndex moves a queue to an index, or out of its index if that is nil.
func (q *Queue) setIndex(index *queueIndex) {
	if q.indexedIn == index {
		return
	}
	if q.indexedIn != nil {
		q.indexedIn.Delete(q)
	}
	if index != nil {
		index.ReplaceOrInsert(q)
	}
	q.indexedIn = index
}
