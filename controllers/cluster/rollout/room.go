package rollout

import (
	"fmt"
	"slices"
)

// This file holds the rules for an update that lowers the routers' resources while nodes or quotas are full. The old pods may
// then hold the room that the new ones wait for.

// roomHolder returns an old pod to stop so that new pods get room, or nil. It returns one only if nothing is lost with it: no
// router serves, and the old routers are too few to ever form a majority.
func (v View) roomHolder(stoppable []Pod) *Pod {
	started := 0
	for _, p := range v.Pods {
		if p.Ready || p.Stopping {
			return nil
		}
		if p.Outdated && p.HasRun {
			started++
		}
	}
	if !v.Majority || 2*started > v.Desired || !v.lacksRoom() {
		return nil
	}
	return lastUnready(stoppable, func(p Pod) bool { return p.Oversized && !p.MarkedLost })
}

// lacksRoom reports whether a pod of the new template cannot be created or scheduled.
func (v View) lacksRoom() bool {
	return v.CreateError != "" || slices.ContainsFunc(v.Pods, func(p Pod) bool { return !p.Outdated && !p.Surplus && p.Unschedulable })
}

// roomAdvice returns the sentences that name an old pod which may hold the room that a new pod lacks, or "".
func (v View) roomAdvice() string {
	at := slices.IndexFunc(v.Pods, func(p Pod) bool { return p.Outdated && p.Oversized && p.Running && !p.Stopping })
	if at < 0 || !v.lacksRoom() {
		return ""
	}
	return fmt.Sprintf("Pod %[1]s still has the earlier, larger resources, and may hold the room. The operator stops no second router: "+
		"add room, or delete pod %[1]s, which can stop the cluster until the new pods have started.", v.Pods[at].Name)
}
