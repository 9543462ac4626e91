package procedure

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
)

// Reasons of the Redundant condition if all standbys share a node or a router with the active callee. The condition is still
// True, because a callee's router is chosen at random, and a script that waits for the condition must not depend on chance.
const (
	// ReasonSharedNode has these uses:
	//   - Resource Redundant: the condition is `True`, but all standbys share the active callee's node or router. A shared node is
	//     detected only for pods in the resource's namespace.
	ReasonSharedNode = "SharedNode"
	// ReasonSharedRouter has these uses:
	//   - Resource Redundant: the condition is `True`, but all standbys share the active callee's node or router. A shared node is
	//     detected only for pods in the resource's namespace.
	ReasonSharedRouter = "SharedRouter"
)

// redundant returns the Redundant condition, which is True if there are at least spec.standbys usable standbys. With invoke:
// single there can be none, so spec.standbys is ignored.
func redundant(o observation) conditions.State {
	if state := available(o); !state.IsTrue() {
		return state
	}
	if o.live.Invoke == v1alpha1.InvokeSingle {
		return conditions.True(ReasonSingleCallee,
			"invoke: single allows one callee and no standby: declare invoke: first for a hot standby.")
	}
	health := o.health()
	wanted := health.Wanted
	registered := len(o.live.Callees)
	roster := health.Callees
	usable := roster.Complete
	switch {
	case !health.LacksStandby:
		return placement(o, usable)
	case o.live.Unreachable() > 0:
		return conditions.False(ReasonStandbyMissing, fmt.Sprintf(
			"%d of %d callees are reachable: find the unreachable ones in %s.", registered-o.live.Unreachable(), wanted, o.calleeList()))
	case len(roster.Ejected) > 0:
		return conditions.False(ReasonStandbyMissing, fmt.Sprintf(
			"%d of %d callees are fit, and others are ejected after failed calls: find them in %s.", len(usable), wanted, o.calleeList()))
	case len(roster.Drained) > 0:
		return conditions.False(ReasonStandbyMissing, fmt.Sprintf(
			"%d of %d callees can get calls, and spec.traffic drains others: start more, or run kubectl wamp undrain.", len(usable), wanted))
	case len(roster.Incomplete) > 0:
		return conditions.False(ReasonStandbyMissing, fmt.Sprintf(
			"%d of %d instances have all procedures that are served: compare them in %s.", len(usable), wanted, o.calleeList()))
	}
	return conditions.False(ReasonStandbyMissing, fmt.Sprintf(
		"%d of %d callees are registered: start %d more.", registered, wanted, wanted-registered))
}

// placement returns the True Redundant condition for a procedure with enough callees. Its reason warns if the active callee
// and all standbys share one node, or share one router although there are several.
func placement(o observation, usable []v1alpha1.RouterCalleeState) conditions.State {
	if o.live.Invoke.HasActiveCallee() && len(usable) > 1 {
		node := sharedLocation(usable, o.nodeOf)
		if node != "" {
			return conditions.True(ReasonSharedNode, fmt.Sprintf(
				"The active callee and all standbys run on the node %s, and would be lost with it: spread their pods with topologySpreadConstraints.", node))
		}
		router := sharedLocation(usable, func(callee *v1alpha1.RouterCalleeState) string { return callee.Replica })
		if router != "" && o.Serving > 1 {
			return conditions.True(ReasonSharedRouter, fmt.Sprintf(
				"The active callee and all standbys are connected to the router %s: if it is lost, calls wait or fail until one has reconnected. Reconnect a standby to change that.", router))
		}
	}
	if len(usable) == 1 {
		return conditions.True(ReasonStandbysThere, "spec.standbys asks for no standby.")
	}
	return conditions.True(ReasonStandbysThere, "If a callee fails, another one takes over.")
}

// sharedLocation returns the result of locationOf, such as a node name, if it is the same for all callees, and otherwise "".
func sharedLocation(callees []v1alpha1.RouterCalleeState, locationOf func(*v1alpha1.RouterCalleeState) string) string {
	if locationOf == nil {
		return ""
	}
	location := locationOf(&callees[0])
	for i := range callees {
		if locationOf(&callees[i]) != location {
			return ""
		}
	}
	return location
}
