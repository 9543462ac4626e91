package rollout

import "slices"

// This file holds the rule that an update stops at most one router that has run, until a router of the new template has
// proved itself. The rule needs no sign of failure, so it also covers a template that fails in an unknown way.
//
// No progress is stored. The StatefulSet creates each pod from the template of that moment, so the youngest pod shows whether
// the update has used up its one router.

// mayRisk reports whether the rule allows the update to stop p, an outdated pod that is not ready. The caller still has to
// check whether the replacement is known not to start.
func (v View) mayRisk(p Pod) bool {
	switch {
	case v.Forced, v.LongOutage:
		// After a long outage the proof may be missing only because the operator cannot reach the routers.
		return true
	case v.CreateError != "" && p.Problem == "":
		// Kubernetes may refuse even a pod of a proven template, so keep a router that is merely restarting.
		return false
	case slices.ContainsFunc(v.Pods, Pod.provesTemplate):
		return true
	case v.awaitsPod():
		return false
	}
	if lost := v.lostToEarlierUpdate(); lost != nil {
		return lost.Name == p.Name
	}
	return !slices.ContainsFunc(v.Pods, func(other Pod) bool { return !other.Outdated && !other.Surplus })
}

// awaitsPod reports whether a pod is missing or being stopped, so that the update may already have used up its one router.
// A pod that a lost node keeps terminating is not awaited, because its replacement may never come.
func (v View) awaitsPod() bool {
	present := 0
	for _, p := range v.Pods {
		if !p.Surplus && (!p.Stopping || p.Overdue) {
			present++
		}
	}
	return present < v.Desired
}

// provesTemplate reports whether p shows that routers of the new template can start. A loaded snapshot is enough, because
// with partitionPolicy Majority one router alone cannot become ready.
func (p Pod) provesTemplate() bool {
	loaded := p.Running && p.HasLatestSnapshot && p.SnapshotError == ""
	return !p.Outdated && (p.Ready || loaded)
}

// mayLackMajority reports whether starting, an unready pod of the new template, may become ready only after an unready
// outdated pod has been replaced. Waiting for it would then never end. That is so after a revert, while the lost pod is
// missing from the majority, and in a long outage with old routers that run without ever joining.
func (v View) mayLackMajority(starting Pod) bool {
	return v.Majority && (v.lostToEarlierUpdate() != nil || v.LongOutage && starting.provesTemplate())
}

// lostToEarlierUpdate returns the pod that an unfinished earlier update has left unready, or nil. After a further edit or a
// revert it is replaced first, because that risks no other router.
//
// It is the youngest pod, if that is outdated and another pod has a different template. Creation times have a resolution of
// one second, so a pod of the new template wins a tie.
func (v View) lostToEarlierUpdate() *Pod {
	var youngest *Pod
	for i := range v.Pods {
		p := &v.Pods[i]
		if p.Surplus {
			continue
		}
		if youngest == nil || p.Created.After(youngest.Created) || p.Created.Equal(youngest.Created) && youngest.Outdated {
			youngest = p
		}
	}
	if youngest == nil || !youngest.Outdated || youngest.Ready || youngest.Stopping {
		return nil
	}
	if !slices.ContainsFunc(v.Pods, func(p Pod) bool { return p.Revision != youngest.Revision }) {
		return nil
	}
	return youngest
}
