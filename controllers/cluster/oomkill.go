package cluster

import (
	"math"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// This file holds the rule that an update keeps the old routers once a new router has been OOM-killed. A new router proves
// itself without clients (proof.go), so its memory may run out only after the next router has stopped.
//
// The wait does not expire. Clients gather at the old routers, so the new ones look healthy until those stop. No state is
// stored: the wait lasts while the status of a pod of the new template shows the kill.

// withoutKeptPods returns the outdated pods that the update may still stop. killed is the OOM-killed new router because of
// which it keeps the others, or nil.
func (v rolloutView) withoutKeptPods(outdated, updated []rolloutPod) (stoppable []rolloutPod, killed *rolloutPod) {
	at := slices.IndexFunc(updated, func(p rolloutPod) bool {
		return p.oomKill != "" && slices.ContainsFunc(outdated, p.isWorseThan)
	})
	if at < 0 || v.forced {
		return outdated, nil
	}
	killed = &updated[at]
	isKept := func(old rolloutPod) bool {
		if old.ready {
			return old.memoryLimit >= killed.memoryLimit
		}
		// The router may be restarting, or in a minority because of the kill.
		return killed.isWorseThan(old) && !v.longOutage
	}
	return slices.DeleteFunc(slices.Clone(outdated), isKept), killed
}

// isWorseThan reports whether the OOM kill of p, a pod of the new template, is a reason to prefer the template of old.
func (p rolloutPod) isWorseThan(old rolloutPod) bool {
	switch {
	case old.revision == p.revision:
		return false // a placement repair, which changes no template
	case !old.created.Before(p.created):
		return false // a revert to the template of p
	case !old.hasRun, old.problem != "":
		return false
	case old.memoryLimit == p.memoryLimit:
		return old.oomKill == ""
	}
	return old.memoryLimit > p.memoryLimit
}

// awaitMemory returns the decision to keep the outdated pods because the new router killed was OOM-killed.
func (v rolloutView) awaitMemory(killed rolloutPod) decision {
	wait := killed.wait(ReasonRouterBroken,
		"%s The old routers are kept until you correct the spec, or revert it. To go on anyway, at the risk of all routers: %s",
		killed.oomKill, v.forceCommand)
	wait.needsUser = true
	return wait
}

// routerMemoryLimit returns the memory limit of a pod's router container in bytes, or math.MaxInt64 if it has none.
func routerMemoryLimit(pod *corev1.Pod) int64 {
	for _, c := range pod.Spec.Containers {
		if limit := c.Resources.Limits.Memory(); c.Name == resource.ContainerName && !limit.IsZero() {
			return limit.Value()
		}
	}
	return math.MaxInt64
}
