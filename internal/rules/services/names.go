package services

import (
	"iter"
	"slices"
	"strings"

	"github.com/google/btree"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// uriIndex stores values by URI or pattern, and finds the few that may overlap a given URI or pattern. It returns candidates
// in a fixed order, possibly more than once, and the caller must check each. So n declarations can be checked against each
// other without n² comparisons. The zero value is empty.
type uriIndex[T any] struct {
	byName map[name][]T
	// prefixLengths are the distinct lengths of the prefixes, ascending.
	prefixLengths []int
	sorted        *btree.BTreeG[name]
	wildcards     componentIndex[T]
	nonWildcards  componentIndex[T]
}

type name struct {
	uri   string
	match v1alpha1.MatchPolicy
}

func (i *uriIndex[T]) add(match v1alpha1.MatchPolicy, uri string, value T) {
	if i.byName == nil {
		i.byName = map[name][]T{}
		i.sorted = btree.NewG(16, func(a, b name) bool { return a.uri < b.uri || a.uri == b.uri && a.match < b.match })
	}
	added := name{uri: uri, match: match}
	i.byName[added] = append(i.byName[added], value)
	i.sorted.ReplaceOrInsert(added)
	at, known := slices.BinarySearch(i.prefixLengths, len(uri))
	if match == v1alpha1.MatchPrefix && !known {
		i.prefixLengths = slices.Insert(i.prefixLengths, at, len(uri))
	}
	if match == v1alpha1.MatchWildcard {
		i.wildcards.add(added, value)
	} else {
		i.nonWildcards.add(added, value)
	}
}

// covering returns the values stored under exactly this match policy and URI, and those under patterns that may cover it.
// Each value is returned once.
func (i *uriIndex[T]) covering(match v1alpha1.MatchPolicy, uri string) iter.Seq[T] {
	var lists [][]T
	for _, length := range i.prefixLengths {
		if length > len(uri) {
			break
		}
		found := i.byName[name{uri: uri[:length], match: v1alpha1.MatchPrefix}]
		if found != nil {
			lists = append(lists, found)
		}
	}
	if match != v1alpha1.MatchPrefix {
		lists = append(lists, i.byName[name{uri: uri, match: match}])
	}
	if match == v1alpha1.MatchExact {
		lists = append(lists, i.wildcards.candidates(name{uri: uri, match: match})...)
	}
	return chain(lists)
}

// overlapCandidates returns the values of all URIs and patterns that may overlap the given one. For a prefix, that includes
// all that begin with it.
func (i *uriIndex[T]) overlapCandidates(match v1alpha1.MatchPolicy, uri string) iter.Seq[T] {
	return func(yield func(T) bool) {
		more := true
		each := func(values iter.Seq[T]) {
			for value := range values {
				more = more && yield(value)
				if !more {
					return
				}
			}
		}
		each(i.covering(match, uri))
		if match == v1alpha1.MatchExact || i.sorted == nil {
			return
		}
		pattern := name{uri: uri, match: match}
		each(chain(i.wildcards.candidates(pattern)))
		if match == v1alpha1.MatchWildcard {
			each(chain(i.nonWildcards.candidates(pattern)))
			return
		}
		i.sorted.AscendGreaterOrEqual(name{uri: uri}, func(below name) bool {
			if !strings.HasPrefix(below.uri, uri) {
				return false
			}
			each(slices.Values(i.byName[below]))
			return more
		})
	}
}

func chain[T any](lists [][]T) iter.Seq[T] {
	return func(yield func(T) bool) {
		for _, list := range lists {
			for _, value := range list {
				if !yield(value) {
					return
				}
			}
		}
	}
}

// componentIndex indexes URIs and patterns by each of their dot-separated components. Two patterns overlap only if, at every
// position, their components are equal or one is a wildcard. So a search needs only the position with the fewest matches.
type componentIndex[T any] struct {
	// byComponent maps a position and a component's text to the values whose URI has that component. A wildcard component has the
	// text "".
	byComponent map[component][]T
	// byComponentCount groups the values of exact URIs and wildcard patterns by their number of components.
	byComponentCount map[int][]T
	// prefixes groups the values of prefix patterns by their number of complete components. A prefix may match anything at
	// later positions.
	prefixes [][]T
	all      []T
}

type component struct {
	position int
	text     string
}

// completeComponents returns the dot-separated components of n.uri. For a prefix it omits the last, which may be partial.
func (n name) completeComponents() []string {
	parts := strings.Split(n.uri, ".")
	if n.match == v1alpha1.MatchPrefix {
		return parts[:len(parts)-1]
	}
	return parts
}

func (c *componentIndex[T]) add(added name, value T) {
	if c.byComponent == nil {
		c.byComponent = map[component][]T{}
		c.byComponentCount = map[int][]T{}
	}
	parts := added.completeComponents()
	for position, text := range parts {
		key := component{position: position, text: text}
		c.byComponent[key] = append(c.byComponent[key], value)
	}
	c.all = append(c.all, value)
	if added.match != v1alpha1.MatchPrefix {
		c.byComponentCount[len(parts)] = append(c.byComponentCount[len(parts)], value)
		return
	}
	for len(c.prefixes) <= len(parts) {
		c.prefixes = append(c.prefixes, nil)
	}
	c.prefixes[len(parts)] = append(c.prefixes[len(parts)], value)
}

// candidates returns disjoint lists that together contain the values of all URIs and patterns that overlap other, and
// possibly more.
func (c *componentIndex[T]) candidates(other name) [][]T {
	if len(c.all) == 0 {
		return nil
	}
	fewest := [][]T{c.all}
	consider := func(lists [][]T) {
		if total(lists) < total(fewest) {
			fewest = lists
		}
	}
	openAt := func(position int) [][]T { return c.prefixes[:min(position+1, len(c.prefixes))] }
	parts := other.completeComponents()
	if other.match != v1alpha1.MatchPrefix {
		consider(append([][]T{c.byComponentCount[len(parts)]}, openAt(len(parts)-1)...))
	}
	for position, text := range parts {
		if text != "" {
			consider(append([][]T{c.byComponent[component{position, text}], c.byComponent[component{position, ""}]}, openAt(position)...))
		}
	}
	return fewest
}

func total[T any](lists [][]T) (n int) {
	for _, list := range lists {
		n += len(list)
	}
	return n
}
