package cluster

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/controllers/cluster/rollout"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

// This file builds the status messages for routers that are not connected to each other. A message blames blocked ports only
// if two routers both report to the operator and each lacks the other in its member list. If only one list lacks the other
// router, that router may be frozen or on a lost node: it has stopped reporting, so its last list is outdated.

const (
	openPortsAdvice = "allow the router pods to connect to each other on ports 7946 (TCP and UDP) and 7947."
	// refusedInMinority is the part of a status message that lists the restrictions on routers without a majority.
	refusedInMinority = "Routers in a minority get no new clients, and refuse registrations, roundrobin calls and calls that need one active callee."
)

// lacksMember reports whether the first named router's member list lacks the second router. Both must have reported their
// state.
func lacksMember(view routerstate.View, name, other string) bool {
	return !slices.Contains(view.Replicas[name].State.Members, other)
}

// routersWith returns the sorted names of the routers that satisfy the given predicate.
func routersWith(view routerstate.View, has func(routerstate.Replica) bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(view.Replicas)), func(name string) bool { return !has(view.Replicas[name]) })
}

// disconnection returns a status message about the first serving router that is not connected to another serving router, or
// "".
func disconnection(view routerstate.View) string {
	names := routersWith(view, routerstate.Replica.Serving)
	for _, name := range names {
		for _, other := range names {
			switch {
			case !lacksMember(view, name, other):
			case lacksMember(view, other, name):
				return fmt.Sprintf("%s is not connected to %s: %s", name, other, openPortsAdvice)
			default:
				return fmt.Sprintf("%[1]s is not connected to %[2]s, which may be stalled or down: check the node, the CPU and the log of %[2]s.", name, other)
			}
		}
	}
	return ""
}

// disagreement returns a status message if the serving routers are not all connected or have different callee lists, and
// otherwise "".
func disagreement(view routerstate.View) string {
	if text := disconnection(view); text != "" {
		return text
	}
	names := routersWith(view, routerstate.Replica.Serving)
	for _, name := range names {
		if view.Replicas[name].State.ListHash != view.Replicas[names[0]].State.ListHash {
			return fmt.Sprintf("%s and %s have different callee lists, although they are connected: check their CPU and their logs.", names[0], name)
		}
	}
	return ""
}

// isSplit reports whether two routers both report to the operator, and each lacks the other in its member list. That is also
// briefly true of new routers.
func isSplit(view routerstate.View) bool {
	names := routersWith(view, hasState)
	for i, name := range names {
		for _, other := range names[:i] {
			if lacksMember(view, name, other) && lacksMember(view, other, name) {
				return true
			}
		}
	}
	return false
}

func isInMinority(replica routerstate.Replica) bool {
	return replica.Believed && replica.State != nil && replica.State.Minority
}

// isCutOff reports whether the named router is unreachable for the operator, and all reporting routers are in a minority and
// have lost it too. The operator itself may be on the minority side, so the result must not lead to any action. A refused
// connection does not count as unreachable: the node is alive, and its kubelet reports the router's state.
func isCutOff(view routerstate.View, name string) bool {
	replica := view.Replicas[name]
	if replica.Connected || replica.Trouble == "" || replica.RefusesConnections {
		return false
	}
	reporting := routersWith(view, hasState)
	hasContact := func(other string) bool { return !isInMinority(view.Replicas[other]) || !lacksMember(view, other, name) }
	return len(reporting) > 0 && !slices.ContainsFunc(reporting, hasContact)
}

// minorityMessage returns a status message that names the routers that cannot reach the majority, with the cause and the
// remedy. It returns "" if there are none.
func (o observation) minorityMessage() string {
	var names, absent []string
	for _, p := range o.pods {
		switch replica := o.view.Replicas[p.name]; {
		case isInMinority(replica):
			names = append(names, p.name)
		case !hasState(replica):
			absent = append(absent, p.name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	var cause string
	switch {
	case o.lost != nil:
		cause = o.lost.Message
	case o.split:
		cause = "The routers run, but do not reach each other: " + openPortsAdvice
	case len(absent) > 0:
		cause = fmt.Sprintf("No report from %s: if this persists, see kubectl get pods -o wide, and check their nodes.", strings.Join(absent, ", "))
	case int32(len(o.pods)) < o.desired:
		cause = rollout.PodsMissing(len(o.pods), int(o.desired), o.cluster, o.createError)
	default:
		cause = "If this persists, check the nodes and the logs of the other routers."
	}
	return fmt.Sprintf("%d of %d routers cannot reach the majority: %s. %s %s",
		len(names), max(o.desired, int32(len(o.pods))), strings.Join(names, ", "), refusedInMinority, cause)
}
