package report

import (
	"maps"
	"slices"
	"strconv"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxComparedSets bounds the size of RouterServiceState.Comparisons.
const maxComparedSets = 8

// procedureSets groups the instances of a service by the procedures that they have registered. Only the operator knows
// which instances are a pod's predecessors, so the router compares each group with all others.
type procedureSets struct {
	coverage
	// sums has the sum of the registration ids of each session. The ids are hashes of the procedures' names.
	sums map[wamp.ID]uint64
	// compared has the first instance of each set.
	compared []*instance
}

func newProcedureSets(c coverage, registered []cluster.ProcedureInfo) *procedureSets {
	sets := &procedureSets{coverage: c, sums: map[wamp.ID]uint64{}}
	for i := range registered {
		p := &registered[i]
		// An optional pattern matters, because it can stand in for a required procedure.
		if p.Match == cluster.Exact && c.optional(p.ProcedureKey) {
			continue
		}
		for j := range p.Callees {
			sets.sums[p.Callees[j].Session] += uint64(p.Registration)
		}
	}
	return sets
}

func (s *procedureSets) fingerprint(i *instance) string {
	return strconv.FormatUint(s.sums[i.callee.Session], 16)
}

// add includes an instance in the comparisons, and returns the fingerprint of its set.
func (s *procedureSets) add(i *instance) string {
	sameSet := func(other *instance) bool { return s.sums[other.callee.Session] == s.sums[i.callee.Session] }
	if len(s.compared) < maxComparedSets && !slices.ContainsFunc(s.compared, sameSet) {
		s.compared = append(s.compared, i)
	}
	return s.fingerprint(i)
}

func (s *procedureSets) comparisons() (all []v1alpha1.RouterSetComparison) {
	for _, i := range s.compared {
		for _, other := range s.compared {
			if i == other {
				continue
			}
			lacked := s.without(maps.Keys(other.procedures), i.procedures)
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
