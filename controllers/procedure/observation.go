package procedure

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/attachment"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// observation is what the status is decided from.
type observation struct {
	attachment.Facts
	// procedure is the WampProcedure, or the result of asProcedure for a WampService.
	procedure *v1alpha1.WampProcedure
	live      routerstate.Procedure
	// service is set for a WampService only. live is then its Procedure.
	service *routerstate.Service
	// serviceSpec is nil for a WampProcedure.
	serviceSpec *v1alpha1.WampServiceSpec
	// serviceID is the ID of a WampService, and entryURIs are those of its spec.procedures.
	serviceID string
	entryURIs []string
	// refusal is the latest refused registration for the declaration, or nil.
	refusal *v1alpha1.RouterRefusedRegistration
	// hasOptional reports that an entry of a WampService's procedures is optional.
	hasOptional bool
	// entrySkipsWait reports that such an entry sets duringHandover to Overlap or End.
	entrySkipsWait bool
	// These are set for a declaration with spec.failover: a router does not know that field, and the cluster
	// has partitionPolicy Majority.
	failoverIgnored, majority bool
	// missingFeatures are those that a serving router lacks.
	missingFeatures []v1alpha1.RouterFeature
	// nodeOf returns the node of a callee's pod, or "" if that is not known. It may be nil.
	nodeOf func(*v1alpha1.RouterCalleeState) string
	// podOf does the same for the name of that pod.
	podOf func(*v1alpha1.RouterCalleeState) string
	// isRefused reports whether the readiness gate of that pod is closed. It may be nil.
	isRefused func(*v1alpha1.RouterCalleeState) bool
}

// awaitsReport reports whether no router has reported yet, so that the last status stays.
func (o observation) awaitsReport() bool {
	return o.Reachability == routerstate.Unknown && o.Accepted.IsTrue()
}

// lacks reports whether a serving router lacks a feature.
func (o observation) lacks(feature v1alpha1.RouterFeature) bool {
	return slices.Contains(o.missingFeatures, feature)
}

// needsNoCallee reports whether the declaration is healthy without callees.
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

// refusedStandby returns the pod of a service's standby whose readiness gate is closed, or "".
func (o observation) refusedStandby() string {
	for i := range o.service.Instances {
		instance := &o.service.Instances[i].RouterCalleeState
		if o.isRefused != nil && instance.Stamp != o.active().Stamp && o.isRefused(instance) {
			return o.podOf(instance)
		}
	}
	return ""
}

// roster divides the callees by what they can do.
func (o observation) roster() *view.Roster {
	if o.service != nil {
		return view.RosterOf(o.service.Instances)
	}
	return view.RosterOfCallees(o.live.Callees)
}

// calleeList returns the field of the status that lists the callees.
func (o observation) calleeList() string {
	if o.service != nil {
		return "status.instanceList"
	}
	return "status.calleeList"
}
