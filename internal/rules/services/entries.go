package services

import (
	"cmp"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// entry is an element of spec.procedures with its service.
type entry struct {
	*v1alpha1.ServiceProcedure
	service  *v1alpha1.WampService
	position int
}

// entries indexes the spec.procedures of all services in one realm.
type entries struct{ uriIndex[entry] }

// add indexes each element of the service's spec.procedures.
func (e *entries) add(service *v1alpha1.WampService) {
	for i := range service.Spec.Procedures {
		added := &service.Spec.Procedures[i]
		e.uriIndex.add(added.Match, added.URI, entry{ServiceProcedure: added, service: service, position: i})
	}
}

// specificity returns a sort key for entries that select the same registration. Wildcards come first, then prefixes from
// short to long, then the exact URI.
func (e entry) specificity() int {
	switch e.Match {
	case v1alpha1.MatchWildcard:
		return 0
	case v1alpha1.MatchPrefix:
		return len(e.URI)
	}
	return len(e.URI) + 1
}

// selecting returns the elements of spec.procedures that cover the registration with this match policy and URI, from general
// to specific.
func (e *entries) selecting(match v1alpha1.MatchPolicy, uri string) (found []entry) {
	if e == nil {
		return nil
	}
	for candidate := range e.covering(match, uri) {
		if Selects(candidate.ServiceProcedure, match, uri) {
			found = append(found, candidate)
		}
	}
	slices.SortFunc(found, func(a, b entry) int {
		return cmp.Or(cmp.Compare(a.specificity(), b.specificity()), cmp.Compare(a.position, b.position))
	})
	return found
}

// Selects reports whether an entry of spec.procedures selects the registration with this match policy and URI.
func Selects(entry *v1alpha1.ServiceProcedure, match v1alpha1.MatchPolicy, uri string) bool {
	switch {
	case entry.Match == v1alpha1.MatchPrefix:
		return strings.HasPrefix(uri, entry.URI)
	case entry.Match == v1alpha1.MatchWildcard && match == v1alpha1.MatchExact:
		return wildcardsOverlap(entry.URI, uri)
	}
	return entry.Match == match && entry.URI == uri
}

// wildcardsOverlap reports whether some URI matches both wildcard patterns. Either may be a plain URI.
func wildcardsOverlap(a, b string) bool {
	for {
		componentA, restA, moreA := strings.Cut(a, ".")
		componentB, restB, moreB := strings.Cut(b, ".")
		if componentA != "" && componentB != "" && componentA != componentB {
			return false
		}
		if !moreA || !moreB {
			return moreA == moreB
		}
		a = restA
		b = restB
	}
}

// Overlap reports whether two elements of spec.procedures could both cover the same registration.
func Overlap(a, b *v1alpha1.ServiceProcedure) bool {
	switch {
	case a.Match == v1alpha1.MatchWildcard && b.Match == v1alpha1.MatchWildcard:
		return wildcardsOverlap(a.URI, b.URI)
	case a.Match == v1alpha1.MatchPrefix && b.Match == v1alpha1.MatchWildcard:
		return v1alpha1.PrefixMeetsWildcard(a.URI, b.URI)
	case a.Match == v1alpha1.MatchWildcard && b.Match == v1alpha1.MatchPrefix:
		return v1alpha1.PrefixMeetsWildcard(b.URI, a.URI)
	}
	return Selects(a, b.Match, b.URI) || Selects(b, a.Match, a.URI)
}

// overlapping returns an indexed element of spec.procedures that could cover the same registration as the argument. ok is
// false if there is none.
func (e *entries) overlapping(other *v1alpha1.ServiceProcedure) (found entry, ok bool) {
	if e == nil {
		return entry{}, false
	}
	for candidate := range e.overlapCandidates(other.Match, other.URI) {
		if Overlap(candidate.ServiceProcedure, other) {
			return candidate, true
		}
	}
	return entry{}, false
}
