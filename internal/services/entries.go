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
	service *v1alpha1.WampService
}

// entries are those of the services of one realm.
type entries struct {
	exact map[string]entry
	// patterns are sorted from general to specific: wildcards, then prefixes from short to long.
	patterns []entry
}

// add adds the entries of a service.
func (e *entries) add(service *v1alpha1.WampService) {
	if e.exact == nil {
		e.exact = map[string]entry{}
	}
	for i := range service.Spec.Procedures {
		added := entry{ServiceProcedure: &service.Spec.Procedures[i], service: service}
		if added.Match == v1alpha1.MatchExact {
			e.exact[added.URI] = added
		} else {
			e.patterns = append(e.patterns, added)
		}
	}
	slices.SortStableFunc(e.patterns, func(a, b entry) int { return cmp.Compare(a.specificity(), b.specificity()) })
}

func (e entry) specificity() int {
	if e.Match == v1alpha1.MatchWildcard {
		return 0
	}
	return len(e.URI)
}

// selecting returns the entries that select a registration, from general to specific.
func (e *entries) selecting(match v1alpha1.MatchPolicy, uri string) (found []entry) {
	if e == nil {
		return nil
	}
	for _, pattern := range e.patterns {
		if Selects(pattern.ServiceProcedure, match, uri) {
			found = append(found, pattern)
		}
	}
	exact, listed := e.exact[uri]
	if listed && match == v1alpha1.MatchExact {
		found = append(found, exact)
	}
	return found
}

// Selects reports whether an entry of spec.procedures selects the registration with this match policy and URI.
func Selects(entry *v1alpha1.ServiceProcedure, match v1alpha1.MatchPolicy, uri string) bool {
	switch {
	case entry.Match == v1alpha1.MatchPrefix:
		return strings.HasPrefix(uri, entry.URI)
	case entry.Match == v1alpha1.MatchWildcard && match == v1alpha1.MatchExact:
		return wildcardsMeet(entry.URI, uri)
	}
	return entry.Match == match && entry.URI == uri
}

// wildcardsMeet reports whether some URI matches both patterns. A URI is a pattern without empty components.
func wildcardsMeet(a, b string) bool {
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

// Overlap reports whether some registration is selected by both entries.
func Overlap(a, b *v1alpha1.ServiceProcedure) bool {
	switch {
	case a.Match == v1alpha1.MatchWildcard && b.Match == v1alpha1.MatchWildcard:
		return wildcardsMeet(a.URI, b.URI)
	case a.Match == v1alpha1.MatchPrefix && b.Match == v1alpha1.MatchWildcard:
		return v1alpha1.PrefixMeetsWildcard(a.URI, b.URI)
	case a.Match == v1alpha1.MatchWildcard && b.Match == v1alpha1.MatchPrefix:
		return v1alpha1.PrefixMeetsWildcard(b.URI, a.URI)
	}
	return Selects(a, b.Match, b.URI) || Selects(b, a.Match, a.URI)
}

// overlapping returns an entry that selects a registration that other selects too.
func (e *entries) overlapping(other *v1alpha1.ServiceProcedure) (found entry, ok bool) {
	if e == nil {
		return entry{}, false
	}
	for _, pattern := range e.patterns {
		if Overlap(pattern.ServiceProcedure, other) {
			return pattern, true
		}
	}
	if other.Match == v1alpha1.MatchExact {
		found, ok = e.exact[other.URI]
		return found, ok
	}
	// The smallest URI is returned, so that a message does not change with the order of the map.
	for uri, exact := range e.exact {
		if Selects(other, v1alpha1.MatchExact, uri) && (!ok || uri < found.URI) {
			found = exact
			ok = true
		}
	}
	return found, ok
}
