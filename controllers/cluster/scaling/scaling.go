// Package scaling decides how a cluster with partitionPolicy Majority gets from one number of routers to another.
//
// The operator sets two numbers, which package majority defines. The StatefulSet size (Size in this package) is the
// StatefulSet's spec.replicas. The cluster size (Count) is the number of routers among which a majority is counted, and
// routers read it from the snapshot. [Next] changes one number at a time, and keeps three invariants:
//
//   - The routers that serve remain more than half of the cluster size. So the cluster size grows only when the new router
//     has joined, and a router stops only if the others are a majority without it.
//   - There is at most one pod more than the cluster size. That includes left-over pods: those that the StatefulSet no
//     longer asks for, and that have yet to end.
//   - No pod is added while half of the routers may have an earlier cluster size. Fewer cannot form a majority of it.
//
// majority.Supporters relies on the last two invariants to ensure that a network partition cannot produce two majorities.
package scaling

import "slices"

// Pod is the state of a router pod whose phase is neither Failed nor Succeeded.
type Pod struct {
	Name string
	// Ordinal is the pod's ordinal in the StatefulSet.
	Ordinal int
	// Scheduled is true if the pod is assigned to a node. Its router may then be running unnoticed, because a kubelet that
	// is cut off cannot report the start.
	Scheduled bool
	// Runs is true if the pod's router is known to be running. Serves is true if the router also accepts clients.
	Runs, Serves bool
	// Joined is true if the pod's router has finished starting, and is connected to all serving routers.
	Joined bool
	// HasLatestClusterSize is true if the pod's router has loaded the snapshot with the latest cluster size, which is the number of
	// routers among which a majority is counted.
	HasLatestClusterSize bool
	// Stopping is true if the pod is terminating. Lost is true if its node does not respond.
	Stopping, Lost bool
}

// State holds the inputs from which Next computes a scaling step.
type State struct {
	// Desired is the WampCluster's spec.replicas. Size is the StatefulSet's current spec.replicas. Count is the current
	// cluster size, among which a majority is counted, or 0 before the first step.
	Desired, Size, Count int
	// MaxPodsDuringResize is the number of pods that may exist while the StatefulSet controller has not yet observed the latest
	// spec.replicas. It is 0 afterwards.
	MaxPodsDuringResize int
	// ClusterSizePropagating is true if some routers may still compute their majority from an earlier number of routers.
	ClusterSizePropagating bool
	// NewestRouterHasVoted is true if the router with the highest ordinal joined long enough ago to have voted in the elections of
	// all active callees.
	NewestRouterHasVoted bool
	// Pods are in the order of their ordinals.
	Pods []Pod

	// ignoreLeftOver injects a defect: pods left over from a scale-down no longer delay the creation of new pods. Only tests
	// set it, to verify that their search of the state space finds the defect.
	ignoreLeftOver bool
}

// WaitReason is the reason why the next scaling step cannot be taken yet.
type WaitReason int

// Reasons for which scaling waits. Done means that scaling is complete.
const (
	Done            WaitReason = iota
	WaitForSnapshot            // Step.Pod has not loaded the snapshot with the new cluster size
	WaitForJoin                // the newest router has not connected to the others yet
	WaitForStop                // Step.Pod has yet to stop
	WaitForMajority            // stopping a router would leave the others without a majority
	// WaitForOutdatedRouters means that too many non-serving routers may still compute their majority from an earlier number of routers.
	WaitForOutdatedRouters
	// NewestRouterLost means that the node of the router with the highest ordinal, Step.Pod, does not respond. Scaling waits
	// because the serving routers would not be a majority if that router were counted in the total.
	NewestRouterLost
)

// Step is the next scaling step. Size is the StatefulSet's spec.replicas, and Count is the number of routers among which a
// majority is counted. The snapshot with Count must be published before Size is applied.
type Step struct {
	Size, Count int
	Wait        WaitReason
	// Pod is the name of the pod that the step waits for, or "" if it waits for no particular pod.
	Pod string
}

// Next returns the next safe step towards s.Desired routers: the StatefulSet's replicas, and the number of routers among
// which a majority is counted.
func Next(s State) Step {
	if s.Count == 0 || s.Size == 0 && len(s.Pods) == 0 {
		return s.start()
	}
	s.Size = s.sizeWithoutRisk()
	upperBound := s.maxRouters()
	switch {
	// Lower s.Count, the number of routers among which a majority is counted, to the number of pods. Do not do so during a
	// scale-down to 0 while several pods remain: if those pods were lost, s.Count could not be raised again.
	case s.Count > upperBound && (s.Size > 0 || upperBound <= 1):
		return Step{Size: s.Size, Count: upperBound, Wait: WaitForSnapshot}
	case s.Count < s.Size+s.leftOverRouters()-1: // someone else has added pods
		return Step{Size: s.Size, Count: s.Size + s.leftOverRouters() - 1, Wait: WaitForSnapshot}
	case s.Size > s.Desired:
		return s.shrink()
	case s.Count < s.Size:
		return s.includeNewestRouter()
	case s.Size < s.Desired:
		return s.grow()
	case s.Count > s.Size:
		return s.wait(WaitForStop, s.find(func(p Pod) bool { return p.Ordinal >= s.Size }))
	}
	behind := s.find(Pod.ServesWithOldClusterSize)
	if s.ClusterSizePropagating && behind != nil {
		return s.wait(WaitForSnapshot, behind)
	}
	return s.wait(Done, nil)
}

// start returns the first scaling step for a cluster that is new, has no pods, or has just switched to partitionPolicy
// Majority. The step counts the majority among all routers that may already be running.
func (s State) start() Step {
	if s.Size == 0 || s.Desired == 0 {
		s.Size = s.Desired
	}
	step := Step{Size: s.Size, Count: s.maxRouters()}
	if s.Size != s.Desired {
		step.Wait = WaitForSnapshot
	}
	return step
}

// sizeWithoutRisk returns the StatefulSet size that can be applied at once without endangering the majority. It adds desired
// pods up to s.Count, because the majority is already counted among that many routers. It removes the highest ordinals if
// they are neither desired nor running.
func (s State) sizeWithoutRisk() int {
	if s.Desired == 0 {
		return 0
	}
	size := max(s.Size, 1)
	for size < s.Desired && size < s.Count && s.podsBeyondClusterSize(size+1) <= 0 {
		size++
	}
	for size > s.Desired && s.find(func(p Pod) bool { return p.Ordinal == size-1 && p.Runs }) == nil {
		size--
	}
	return size
}

// leftOverRouters returns the number of running routers whose ordinals are beyond the StatefulSet size.
func (s State) leftOverRouters() int {
	return s.countPods(func(p Pod) bool { return p.Ordinal >= s.Size && p.Runs })
}

// maxRouters returns an upper bound for the number of running routers.
func (s State) maxRouters() int { return max(s.MaxPodsDuringResize, s.podsAt(s.Size)) }

// podsAt returns how many pods would exist with the given StatefulSet size, including existing pods with higher ordinals.
func (s State) podsAt(size int) int {
	return size + s.countPods(func(p Pod) bool { return p.Ordinal >= size })
}

// podsBeyondClusterSize returns by how much the number of pods would exceed s.Count, the number of routers among which a majority is
// counted, if the StatefulSet had the given size.
func (s State) podsBeyondClusterSize(size int) int {
	if s.ignoreLeftOver {
		return size - s.Count
	}
	return s.podsAt(size) - s.Count
}

// grow returns the scaling step that adds a pod. It first waits until all serving routers have loaded s.Count, the number of
// routers among which a majority is counted; that takes seconds. It waits for routers that do not serve only if at least
// half of s.Count may still use an earlier number.
func (s State) grow() Step {
	behind := s.find(Pod.ServesWithOldClusterSize)
	switch {
	case behind != nil:
		return s.wait(WaitForSnapshot, behind)
	case 2*s.countPods(Pod.MayHaveOldClusterSize) >= s.Count:
		return s.wait(WaitForOutdatedRouters, nil)
	// A pod is left over from a scale-down. With another pod, the pods would exceed the cluster size for majorities
	// (s.Count) by more than one. So raise that size first.
	case s.podsBeyondClusterSize(s.Size+1) > 1:
		return Step{Size: s.Size, Count: s.Count + 1, Wait: WaitForSnapshot}
	}
	return Step{Size: s.Size + 1, Count: s.Count, Wait: WaitForJoin}
}

// MayHaveOldClusterSize reports whether the pod may be running a router that still computes its majority from an earlier number of
// routers.
func (p Pod) MayHaveOldClusterSize() bool { return (p.Scheduled || p.Runs) && !p.HasLatestClusterSize }

// ServesWithOldClusterSize reports whether the pod's router serves, and has not confirmed the latest cluster size.
func (p Pod) ServesWithOldClusterSize() bool { return p.Serves && !p.HasLatestClusterSize }

// includeNewestRouter returns the scaling step that follows the addition of a pod: it raises s.Count, the number of routers
// among which a majority is counted, to the StatefulSet's replicas. It first waits until the new router has connected to the
// others. If the others alone would not be a majority, the new router must also have voted in the elections of active
// callees. If its node does not respond, s.Count is raised only if the others are a majority and further pods are to be
// added.
func (s State) includeNewestRouter() Step {
	last := s.find(func(p Pod) bool { return p.Ordinal == s.Size-1 })
	needed := 2*s.countPods(func(p Pod) bool { return p.Serves && p.Ordinal < s.Size-1 }) <= s.Size
	lost := last != nil && last.Lost
	joined := last != nil && last.Joined && !last.Stopping
	switch {
	case lost && needed:
		return s.wait(NewestRouterLost, last)
	case lost && s.Size < s.Desired, !lost && joined && (!needed || s.NewestRouterHasVoted):
		return Step{Size: s.Size, Count: s.Size, Wait: WaitForSnapshot}
	}
	return s.wait(WaitForJoin, nil)
}

// shrink returns the scaling step that stops the router with the highest ordinal. s.Count, the number of routers among which
// a majority is counted, is normally lowered after that router is gone. It is lowered first if the other routers would
// otherwise not be a majority, as when scaling from two routers to one.
func (s State) shrink() Step {
	stopping := s.find(func(p Pod) bool { return (p.Stopping || p.Ordinal >= s.Size) && p.Runs && !p.Lost })
	if stopping != nil {
		return s.wait(WaitForStop, stopping)
	}
	last := s.find(func(p Pod) bool { return p.Ordinal == s.Size-1 })
	stop := Step{Size: s.Size - 1, Count: s.Count, Wait: WaitForStop, Pod: last.Name}
	remaining := s.countPods(func(p Pod) bool { return p.Serves && p.Ordinal < last.Ordinal })
	behind := s.find(Pod.ServesWithOldClusterSize)
	switch {
	case !last.Serves:
		return stop
	case behind != nil:
		return s.wait(WaitForSnapshot, behind)
	case 2*remaining > s.Count:
		return stop
	case 2*remaining > s.Size-1 && s.maxRouters() == s.Size:
		return Step{Size: s.Size, Count: s.Size - 1, Wait: WaitForSnapshot}
	}
	return s.wait(WaitForMajority, last)
}

// wait returns a step that leaves s.Size and s.Count unchanged, with why as the reason for waiting. pod is the pod to wait
// for, or nil.
func (s State) wait(why WaitReason, pod *Pod) Step {
	step := Step{Size: s.Size, Count: s.Count, Wait: why}
	if pod != nil {
		step.Pod = pod.Name
	}
	return step
}

// find returns the first pod that matches, or nil.
func (s State) find(matches func(Pod) bool) *Pod {
	at := slices.IndexFunc(s.Pods, matches)
	if at < 0 {
		return nil
	}
	return &s.Pods[at]
}

func (s State) countPods(matches func(Pod) bool) (n int) {
	for _, p := range s.Pods {
		if matches(p) {
			n++
		}
	}
	return n
}
