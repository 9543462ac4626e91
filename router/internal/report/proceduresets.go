package report

import (
	"maps"
	"slices"
	"strconv"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxComparedSets limits the comparison of a service's instances to this many distinct sets of registered procedures. It
// bounds the size of RouterServiceState.Comparisons.
const maxComparedSets = 8

// procedureSets groups the instances of a service by the procedures that they have registered, so that a new pod can be
// compared with the instances that it replaces. Only the operator knows which instances those are, so the router compares
// each group with all others.
type procedureSets struct {
	coverage
	// fingerprints maps each session to the sum of its registration IDs. The IDs are hashes of the procedures' names, so the sum is
	// a fingerprint of the session's procedures.
	fingerprints map[wamp.ID]uint64
	// representatives holds one instance for each distinct set of procedures.
	representatives []*instance
}

func newProcedureSets(c coverage, registered []registry.ProcedureInfo) *procedureSets {
	sets := &procedureSets{coverage: c, fingerprints: map[wamp.ID]uint64{}}
	for i := range registered {
		p := &registered[i]
		// Skip optional procedures, but not optional patterns: a pattern can serve the calls of a required procedure.
		if p.Match == wamp.Exact && c.optional(p.ProcedureKey) {
			continue
		}
		for j := range p.Callees {
			sets.fingerprints[p.Callees[j].Session] += uint64(p.Registration)
		}
	}
	return sets
}

func (s *procedureSets) fingerprint(i *instance) string {
	return strconv.FormatUint(s.fingerprints[i.callee.Session], 16)
}

// add includes the set of procedures of instance i in the comparisons, and returns the fingerprint of that set.
func (s *procedureSets) add(i *instance) string {
	sameSet := func(other *instance) bool {
		return s.fingerprints[other.callee.Session] == s.fingerprints[i.callee.Session]
	}
	if len(s.representatives) < maxComparedSets && !slices.ContainsFunc(s.representatives, sameSet) {
		s.representatives = append(s.representatives, i)
	}
	return s.fingerprint(i)
}

func (s *procedureSets) comparisons() (all []v1alpha1.RouterSetComparison) {
	for _, i := range s.representatives {
		for _, other := range s.representatives {
			if i == other {
				continue
			}
			lacked := s.notOffered(maps.Keys(other.procedures), i.procedures)
			all = append(all, v1alpha1.RouterSetComparison{
				Set:    s.fingerprint(i),
				Other:  s.fingerprint(other),
				Lacks:  len(lacked),
				Lacked: v1alpha1.NewURIList(lacked[:min(len(lacked), v1alpha1.MaxLackedProcedures)]...),
			})
		}
	}
	return all
}
