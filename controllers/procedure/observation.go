package procedure

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/attachment"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// observation holds the inputs from which the status of a WampProcedure or WampService is computed.
type observation struct {
	attachment.Facts
	// procedure is the observed WampProcedure. For a WampService, it is the equivalent WampProcedure that asProcedure
	// builds.
	procedure *v1alpha1.WampProcedure
	live      routerstate.Procedure
	// service is the routers' report of a WampService, and nil for a WampProcedure. If it is set, live equals
	// service.Procedure.
	service *routerstate.Service
	// serviceSpec is the spec of a WampService, and nil for a WampProcedure.
	serviceSpec *v1alpha1.WampServiceSpec
	// serviceID is the ID of a WampService, and entryURIs are the URIs in its spec.procedures.
	serviceID string
	entryURIs []string
	// refusal is the most recent registration for this procedure or service that a router has refused, or nil.
	refusal *v1alpha1.RouterRefusedRegistration
	// hasOptional is true if an entry in a WampService's spec.procedures is optional.
	hasOptional bool
	// hasNonDefaultHandover is true if an entry in a WampService's spec.procedures sets duringHandover to Overlap or End, so that a
	// handover to another instance does not wait for that procedure's open calls.
	hasNonDefaultHandover bool
	// failoverIgnored is true if a router does not support spec.failover. majority is true if the WampCluster has
	// partitionPolicy Majority. Both are set only if the object has spec.failover.
	failoverIgnored, majority bool
	// missingFeatures lists the features that at least one serving router does not support.
	missingFeatures []v1alpha1.RouterFeature
	// nodeOf returns the node of a callee's pod, or "" if that is not known. It may be nil.
	nodeOf func(*v1alpha1.RouterCalleeState) string
	// podOf returns the name of a callee's pod, or "" if that is not known. It may be nil.
	podOf func(*v1alpha1.RouterCalleeState) string
	// isGateClosed reports whether the readiness gate of a callee's pod is False. It may be nil.
	isGateClosed func(*v1alpha1.RouterCalleeState) bool
}

// awaitsReport reports whether the object is accepted and no router has reported yet. The previous status is kept meanwhile.
func (o observation) awaitsReport() bool {
	return o.Reachability == routerstate.Unknown && o.Accepted.IsTrue()
}

// lacks reports whether a serving router lacks a feature.
func (o observation) lacks(feature v1alpha1.RouterFeature) bool {
	return slices.Contains(o.missingFeatures, feature)
}

// needsNoCallee reports whether the procedure or service is healthy without callees, because it may scale to zero.
func (o observation) needsNoCallee() bool {
	return view.NeedsNoCallee(&o.procedure.Spec) || o.ServiceScalesToZero
}

// active returns the active callee, or nil.
func (o observation) active() *v1alpha1.RouterCalleeState {
	if o.service != nil {
		return o.service.Active()
	}
	return o.live.Active()
}

// activePod returns the name of the active callee's pod, or "" if that is not known.
func (o observation) activePod() string {
	active := o.active()
	if active == nil || o.podOf == nil {
		return ""
	}
	return o.podOf(active)
}

// standbyWithClosedGate returns the name of a pod that runs a standby of the service and whose readiness gate is False, or "".
func (o observation) standbyWithClosedGate() string {
	for i := range o.service.Instances {
		instance := &o.service.Instances[i].RouterCalleeState
		if o.isGateClosed != nil && instance.Stamp != o.active().Stamp && o.isGateClosed(instance) {
			return o.podOf(instance)
		}
	}
	return ""
}

// calleesByHealth groups the callees by their state, such as usable, ejected or drained.
func (o observation) calleesByHealth() *view.CalleesByHealth {
	if o.service != nil {
		return view.GroupInstancesByHealth(o.service.Instances)
	}
	return view.GroupCalleesByHealth(o.live.Callees)
}

// calleeList returns the path of the status field that lists the callees, for use in messages.
func (o observation) calleeList() string {
	if o.service != nil {
		return "status.instanceList"
	}
	return "status.calleeList"
}
