package calleepods

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// service holds the name and spec.traffic of a WampService, and the instances that routers report for it.
type service struct {
	name        string
	traffic     []v1alpha1.TrafficShare
	instances   []instance
	comparisons []v1alpha1.RouterSetComparison
}

// instance is a session that has registered procedures of a service.
type instance struct {
	*v1alpha1.RouterInstanceState
	callee *callee
	active bool
}

// missingIn returns the procedures that the service's other ready instances have registered and the pod p has not. laterOnly
// is true if p could not be compared, because all other instances are canaries or belong to later releases.
func (s *service) missingIn(p *gatedPod) (found missingProcedures, laterOnly bool) {
	own := filter(s.instances, func(i instance) bool { return i.callee.gatedPod == p })
	if len(own) == 0 {
		return missingProcedures{}, false
	}
	ready := filter(s.instances, func(i instance) bool {
		other := i.callee.gatedPod
		// Also compare p with a pod of another revision whose readiness gate is about to open, and only waits for a delay to
		// expire. That pod may be the last one of the old release, and have just been recreated. If it were skipped, p could
		// become ready although it lacks procedures of the old release.
		return other == nil || other.gate == corev1.ConditionTrue || other.gateAboutToOpen && !p.sharesRevision(other) && other != p
	})
	siblings := filter(ready, func(i instance) bool { return i.callee.gatedPod != nil && p.sharesRevision(i.callee.gatedPod) })
	// Siblings are pods of the same revision. A procedure that only some of them have is not required, so it is enough to
	// have all procedures of any one sibling.
	others, choose := siblings, slices.MinFunc[[]missingProcedures]
	if len(siblings) == 0 {
		others, choose = s.predecessors(p, ready), slices.MaxFunc[[]missingProcedures]
	}
	if len(others) == 0 {
		return missingProcedures{}, slices.ContainsFunc(ready, func(i instance) bool { return !i.Drained }) || slices.ContainsFunc(s.instances, p.hasOlderReleaseThan)
	}
	for _, i := range own {
		lacks := make([]missingProcedures, len(others))
		for at, other := range others {
			lacks[at] = s.compare(i, other, len(siblings) > 0)
		}
		found = found.or(choose(lacks, func(a, b missingProcedures) int { return cmp.Compare(a.count, b.count) }))
	}
	return found, false
}

// predecessors returns the ready instances whose procedures the pod p must also register, if p is the first pod of its
// revision. It skips canaries, drained instances and later releases. It prefers instances of p's own workload, because p's
// rollout will remove them.
func (s *service) predecessors(p *gatedPod, ready []instance) []instance {
	largest := int32(0)
	for _, i := range ready {
		largest = max(largest, s.shareOf(i))
	}
	stable := filter(ready, func(i instance) bool {
		canary := s.shareOf(i) < largest
		return !i.Drained && !p.hasOlderReleaseThan(i) && !canary
	})
	stable = filterOrAll(stable, func(i instance) bool { return i.callee.gatedPod != nil && p.sharesWorkload(i.callee.gatedPod) })
	return filterOrAll(stable, func(i instance) bool { return i.active })
}

// hasOlderReleaseThan reports whether the ReplicaSet or ControllerRevision of the pod p was created before that of instance
// i's pod. The two pods may belong to different workloads.
func (p *gatedPod) hasOlderReleaseThan(i instance) bool {
	return i.callee.gatedPod != nil && p.release.workload != "" && i.callee.gatedPod.release.created.After(p.release.created)
}

// shareOf returns the percentage of calls that spec.traffic assigns to the group of instance i.
func (s *service) shareOf(i instance) int32 {
	rest := int32(100)
	for _, entry := range s.traffic {
		if entry.Instances == i.Traffic {
			return entry.Percent
		}
		rest -= entry.Percent
	}
	return rest
}

// compare returns the procedures that the instance other has registered and the instance i has not.
//
// The result comes from the routers' comparison of the two instances. Routers compare only a few distinct sets of
// procedures. For the others, compare returns the procedures that i lacks relative to all instances that receive calls.
// If sibling is true (both pods have the same revision), that fallback is empty unless i lacks more procedures than other does.
func (s *service) compare(i, other instance, sibling bool) missingProcedures {
	if i.ProcedureSet != "" && i.ProcedureSet == other.ProcedureSet {
		return missingProcedures{}
	}
	for _, c := range s.comparisons {
		if c.Set == i.ProcedureSet && c.Other == other.ProcedureSet {
			return missingProcedures{s.name, c.Lacks, c.Lacked.URIs()}
		}
	}
	if sibling && i.Lacks <= other.Lacks {
		return missingProcedures{}
	}
	return missingProcedures{s.name, i.Lacks, i.Lacked.URIs()}
}

func filter(all []instance, keep func(instance) bool) []instance {
	return slices.DeleteFunc(slices.Clone(all), func(i instance) bool { return !keep(i) })
}

// filterOrAll returns the instances that match, or all if none does.
func filterOrAll(all []instance, matches func(instance) bool) []instance {
	some := filter(all, matches)
	if len(some) == 0 {
		return all
	}
	return some
}
