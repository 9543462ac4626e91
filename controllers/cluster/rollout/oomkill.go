package rollout

import "slices"

// This file holds the rule that an update keeps the old routers once a new router has been OOM-killed. A new router proves
// itself without clients (proof.go), so its memory may run out only after the next router has stopped.
//
// The wait does not expire. Clients gather at the old routers, so the new ones look healthy until those stop. No state is
// stored: the wait lasts while the status of a pod of the new template shows the kill.

// withoutKeptPods returns the outdated pods that the update may still stop. killed is the OOM-killed new router because of
// which it keeps the others, or nil.
func (v View) withoutKeptPods(outdated, updated []Pod) (stoppable []Pod, killed *Pod) {
	at := slices.IndexFunc(updated, func(p Pod) bool {
		return p.OOMKill != "" && slices.ContainsFunc(outdated, p.isWorseThan)
	})
	if at < 0 || v.Forced {
		return outdated, nil
	}
	killed = &updated[at]
	isKept := func(old Pod) bool {
		if old.Ready {
			return old.MemoryLimit >= killed.MemoryLimit
		}
		// The router may be restarting, or in a minority because of the kill.
		return killed.isWorseThan(old) && !v.LongOutage
	}
	return slices.DeleteFunc(slices.Clone(outdated), isKept), killed
}

// isWorseThan reports whether the OOM kill of p, a pod of the new template, is a reason to prefer the template of old.
func (p Pod) isWorseThan(old Pod) bool {
	switch {
	case old.Revision == p.Revision:
		return false // a placement repair, which changes no template
	case !old.Created.Before(p.Created):
		return false // a revert to the template of p
	case !old.HasRun, old.Problem != "":
		return false
	case old.MemoryLimit == p.MemoryLimit:
		return old.OOMKill == ""
	}
	return old.MemoryLimit > p.MemoryLimit
}

// awaitMemory returns the decision to keep the outdated pods because the new router killed was OOM-killed.
func (v View) awaitMemory(killed Pod) Decision {
	wait := killed.wait(ReasonRouterBroken,
		"%s The old routers are kept until you correct the spec, or revert it. To go on anyway, at the risk of all routers: %s",
		killed.OOMKill, v.ForceCommand)
	wait.NeedsUser = true
	return wait
}
