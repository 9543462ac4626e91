// Package pattern indexes the URI patterns of registrations, subscriptions and permissions. It finds the prefix and wildcard
// patterns that match a URI. The cost of a lookup does not depend on the number of patterns.
package pattern

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Index finds the prefix and wildcard patterns that match a URI. Each pattern is one entry of a
// map. A lookup costs one map access for each length of prefix that fits into the URI, and one for
// each shape of the wildcard patterns with the same number of components; see [shape]. Lookups and
// changes do not wait for each other. The zero Index is empty and ready to use. It is safe for
// concurrent use.
type Index[V any] struct {
	count atomic.Int64
	// changes counts changes, so that a lookup can detect that it may have missed a pattern.
	changes atomic.Uint64

	prefixes  sync.Map // maps prefixes to values of type V
	wildcards sync.Map // maps wildcard patterns to values of type V

	// lengths lists the distinct lengths of the prefixes, longest first. The slice is replaced, and never modified.
	lengths atomic.Pointer[[]int]
	shapes  shapes

	mu       sync.Mutex  // held to change the index
	byLength map[int]int // number of prefixes of each length
}

// longestFirst compares prefix lengths for sorting in descending order.
func longestFirst(a, b int) int { return b - a }

// lockFreeTries is how often Best searches without the lock if it finds nothing while patterns change. After that it takes
// the lock.
const lockFreeTries = 3

// Empty reports whether the index has no pattern.
func (i *Index[V]) Empty() bool { return i.count.Load() == 0 }

// Add adds a value for a new pattern.
func (i *Index[V]) Add(match wamp.Match, uri string, v V) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.count.Add(1)
	if match == wamp.Prefix {
		i.prefixes.Store(uri, v)
		i.countLength(len(uri), 1)
	} else {
		i.wildcards.Store(uri, v)
		i.shapes.add(uri)
	}
	i.changes.Add(1)
}

// Remove removes a pattern.
func (i *Index[V]) Remove(match wamp.Match, uri string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.count.Add(-1)
	if match == wamp.Prefix {
		i.prefixes.Delete(uri)
		i.countLength(len(uri), -1)
	} else {
		i.wildcards.Delete(uri)
		i.shapes.remove(uri)
	}
	i.changes.Add(1)
}

// countLength adjusts the number of prefixes of the given length in bytes, and updates i.lengths. Copying that slice is
// cheap, because n distinct lengths require prefixes of n²/2 bytes in total.
func (i *Index[V]) countLength(bytes, by int) {
	if i.byLength == nil {
		i.byLength = map[int]int{}
	}
	i.byLength[bytes] += by
	lengths := load(&i.lengths)
	at, found := slices.BinarySearchFunc(lengths, bytes, longestFirst)
	switch {
	case i.byLength[bytes] == 0:
		delete(i.byLength, bytes)
		lengths = slices.Delete(slices.Clone(lengths), at, at+1)
	case !found:
		lengths = slices.Insert(slices.Clone(lengths), at, bytes)
	default:
		return
	}
	i.lengths.Store(&lengths)
}

func load[T any](from *atomic.Pointer[[]T]) []T {
	if list := from.Load(); list != nil {
		return *list
	}
	return nil
}

// Best returns the value of the best pattern that matches uri. That is the longest prefix, or else the wildcard pattern with
// the most literal components from the left (WAMP advanced profile, "Pattern-based Registrations").
func (i *Index[V]) Best(uri string) (v V, ok bool) {
	for range lockFreeTries {
		before := i.changes.Load()
		if v, ok = i.best(uri); ok || i.changes.Load() == before {
			return v, ok
		}
		// The index changed during a search that found nothing, so search again. Some pattern may have matched at all times:
		// one may have been added just after the search looked for it, and another removed just before.
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.best(uri)
}

func (i *Index[V]) best(uri string) (v V, ok bool) {
	if i.count.Load() == 0 {
		return v, false
	}
	i.eachPrefix(uri, func(found V) bool {
		v, ok = found, true
		return false
	})
	if !ok {
		v, ok = i.bestWildcard(uri)
	}
	return v, ok
}

// Each calls f for the value of every pattern that matches.
func (i *Index[V]) Each(uri string, f func(V)) {
	if i.count.Load() == 0 {
		return
	}
	i.eachPrefix(uri, func(v V) bool {
		f(v)
		return true
	})
	i.eachWildcard(uri, f)
}

// eachPrefix calls f for the values of the matching prefixes, the longest first, until it returns
// false.
func (i *Index[V]) eachPrefix(uri string, f func(V) bool) {
	lengths := load(&i.lengths)
	for _, n := range lengths {
		if n > len(uri) {
			continue
		}
		if v, ok := i.prefixes.Load(uri[:n]); ok && !f(v.(V)) {
			return
		}
	}
}

// bestWildcard returns the value of the matching wildcard pattern with the most literal components from the left.
func (i *Index[V]) bestWildcard(uri string) (v V, ok bool) {
	var best *shape
	var buf [uriBufferSize]byte
	key := bufferFor(buf[:0], uri)
	for _, s := range i.shapes.forURI(uri) {
		if best != nil && s.literalMask <= best.literalMask {
			continue
		}
		if found := i.wildcard(s, key, uri); found != nil {
			best, v, ok = s, found.(V), true
		}
	}
	return v, ok
}

// eachWildcard calls f for the values of the matching wildcard patterns.
func (i *Index[V]) eachWildcard(uri string, f func(V)) {
	var buf [uriBufferSize]byte
	key := bufferFor(buf[:0], uri)
	for _, s := range i.shapes.forURI(uri) {
		if v := i.wildcard(s, key, uri); v != nil {
			f(v.(V))
		}
	}
}

// wildcard returns the value of the wildcard pattern that matches uri and has its literal components at the positions in s,
// or nil. key is a scratch buffer.
func (i *Index[V]) wildcard(s *shape, key []byte, uri string) any {
	if pattern, ok := s.patternFor(key, uri); ok {
		v, _ := i.wildcards.Load(pattern)
		return v
	}
	return nil
}

// Matches reports whether a URI matches a pattern. With Exact they must be equal.
func Matches(match wamp.Match, pattern, uri string) bool {
	switch match {
	case wamp.Prefix:
		return strings.HasPrefix(uri, pattern)
	case wamp.Wildcard:
		for {
			want, pattern2, moreWanted := strings.Cut(pattern, ".")
			component, rest, more := strings.Cut(uri, ".")
			if more != moreWanted || want != "" && want != component {
				return false
			}
			if !more {
				return true
			}
			pattern, uri = pattern2, rest
		}
	}
	return uri == pattern
}
