package procedure

import (
	"fmt"

	"k8s.io/utils/ptr"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/attachment"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// Reasons of conditions.
const (
	ReasonCalleeRegistered   = "CalleeRegistered"
	ReasonNoCallee           = "NoCallee"
	ReasonPolicyDiffers      = "PolicyDiffers"
	ReasonStandbysThere      = "StandbysThere"
	ReasonStandbyMissing     = "StandbyMissing"
	ReasonSingleCallee       = "SingleCallee"
	ReasonCalleesUnreachable = "CalleesUnreachable"
	ReasonFailoverIgnored    = "FailoverIgnored"
	ReasonMajorityRequired   = "MajorityRequired"
	ReasonReady              = "Ready"
)

// ReasonCalleeEjected is the reason of an event; see ejection.
const ReasonCalleeEjected = "CalleeEjected"

// observation is what the status is decided from.
type observation struct {
	attachment.Facts
	procedure *v1alpha1.WampProcedure
	live      routerstate.Procedure
	// These are set for a procedure with spec.failover: a router does not know that field, and the cluster
	// has partitionPolicy Majority.
	failoverIgnored, majority bool
}

// programmed returns whether every router that is ready serves this generation, and the callees have
// the declared policy.
func programmed(o observation) conditions.State {
	state := o.Programmed()
	if declared := o.procedure.Spec.Invoke; state.IsTrue() && len(o.live.Callees) > 0 && o.live.Invoke != declared {
		return conditions.False(ReasonPolicyDiffers, fmt.Sprintf(
			"The callees registered with invoke: %s: register them again with invoke: %s, or declare invoke: %s.",
			o.live.Invoke, declared, o.live.Invoke))
	}
	switch f := o.procedure.Spec.Failover; {
	case f == nil || !state.IsTrue():
	case o.failoverIgnored:
		return conditions.False(ReasonFailoverIgnored, fmt.Sprintf(
			"A router ignores spec.failover: upgrade the routers of WampCluster %s to 0.3.0 or later.", o.Cluster))
	case f.Exclusive && !o.majority:
		return conditions.False(ReasonMajorityRequired, fmt.Sprintf(
			"failover.exclusive does not hold in a split: set partitionPolicy: Majority in WampCluster %s.", o.Cluster))
	}
	return state
}

// resolvedRefs returns whether the Secrets of an HTTP service exist and its host is allowed.
func resolvedRefs(o observation) conditions.State {
	switch {
	case o.procedure.Spec.HTTP == nil:
		return conditions.True(snapshot.ReasonResolved, "The procedure refers to nothing.")
	case !o.Accepted.IsTrue():
		return conditions.Unknown(attachment.ReasonNotAccepted, "Host and Secrets are checked when the procedure is accepted: see the condition Accepted.")
	}
	return o.ResolvedRefs
}

// available returns whether a callee is registered and reachable.
func available(o observation) conditions.State {
	switch {
	case !o.Accepted.IsTrue():
		return o.Programmed()
	case o.Reachability == routerstate.NoRouters, o.Reachability == routerstate.Reachable && o.Serving == 0:
		return o.NoRouters()
	case o.Reachability != routerstate.Reachable:
		return o.Silent()
	case len(o.live.Callees) == 0 && o.procedure.Spec.HTTP != nil:
		return conditions.False(ReasonNoCallee,
			"No router has registered the HTTP service: see the condition ResolvedRefs, and upgrade routers that are older than spec.http.")
	case len(o.live.Callees) == 0:
		return conditions.False(ReasonNoCallee, fmt.Sprintf(
			"No callee has registered %s in the realm %s: start a callee that registers it with %sinvoke: %s.",
			o.procedure.Spec.URI, o.procedure.Spec.Realm, matchOption(o.procedure), o.procedure.Spec.Invoke))
	case o.live.Unreachable() == len(o.live.Callees):
		return conditions.False(ReasonCalleesUnreachable,
			"No callee's host acknowledges TCP: check the nodes and the network of the callees in status.calleeList.")
	}
	return conditions.True(ReasonCalleeRegistered, "A callee is registered.")
}

// matchOption returns the option that a callee must set besides the invocation policy. It is empty for
// exact, the default of REGISTER.
func matchOption(p *v1alpha1.WampProcedure) string {
	if match := snapshot.ProcedureKeyOf(p).Match; match != v1alpha1.MatchExact {
		return fmt.Sprintf("match: %s and ", match)
	}
	return ""
}

// redundant returns whether there are as many standbys as declared. With invoke: single there can be
// none, so standbys is ignored.
func redundant(o observation) conditions.State {
	standbys := int(ptr.Deref(o.procedure.Spec.Standbys, 1))
	callees := len(o.live.Callees)
	if state := available(o); !state.IsTrue() {
		return state
	}
	if o.live.Invoke == v1alpha1.InvokeSingle {
		return conditions.True(ReasonSingleCallee,
			"invoke: single allows one callee and no standby: declare invoke: first for a hot standby.")
	}
	if silent := o.live.Unreachable(); silent > 0 && callees-silent <= standbys {
		return conditions.False(ReasonStandbyMissing, fmt.Sprintf(
			"%d of %d callees are reachable: find the unreachable ones in status.calleeList.", callees-silent, 1+standbys))
	}
	if missing := 1 + standbys - callees; missing > 0 {
		return conditions.False(ReasonStandbyMissing, fmt.Sprintf(
			"%d of %d callees are registered: start %d more.", callees, 1+standbys, missing))
	}
	return conditions.True(ReasonStandbysThere, "If a callee fails, another one takes over.")
}

// stalled returns whether only a change by the user helps: the procedure is not accepted, a
// reference is not resolved, its callees keep another policy, or exclusive lacks its partition policy.
func stalled(accepted, resolved, programmed conditions.State) conditions.State {
	var differs *conditions.State
	if programmed.Reason == ReasonPolicyDiffers || programmed.Reason == ReasonMajorityRequired {
		differs = &programmed
	}
	return conditions.Stalled(conditions.IfFalse(accepted), conditions.IfFalse(resolved), differs)
}

// ready returns the first of the conditions that does not hold, or that the procedure is ready.
func ready(accepted, resolved, programmed, available conditions.State) conditions.State {
	return conditions.FirstNot(
		conditions.True(ReasonReady, "The procedure is declared on all routers and has a callee."),
		accepted, resolved, programmed, available)
}
