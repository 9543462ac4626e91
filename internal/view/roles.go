package view

import (
	"k8s.io/utils/ptr"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// The roles that an instance can have in its service, as shown to users. They are unrelated to WAMP's authorization roles.
const (
	// RoleActive is the instance that gets all calls of its service.
	RoleActive = "active"
	// RoleWaiting is the instance that becomes active when the lease of the previous one ends. Only ShownRole returns it,
	// because JSON output calls that instance active.
	RoleWaiting = "waiting"
	// RoleStandby is an instance that gets no calls, but can replace the active one.
	RoleStandby = "standby"
	// RoleServing is one of several instances that share the calls of a service.
	RoleServing = "serving"
	// RoleDrained is taken out of service, by "percent: 0" in spec.traffic.
	RoleDrained = "drained"
	// RoleAway is an instance that is reconnecting. Meanwhile it keeps its position in the order in which instances become
	// active.
	RoleAway = "away"
	// RoleUnreachable is frozen, or on a host that does not respond.
	RoleUnreachable = "unreachable"
	// RoleEjected is an instance that routers skip, because it has failed several calls in a row.
	RoleEjected = "ejected"
	// RoleIncomplete would be a standby, but has not registered all procedures that the service currently serves.
	RoleIncomplete = "incomplete"
)

// RoleOf returns an instance's role, such as RoleStandby. invoke is the service's invocation policy. active identifies the
// active instance by the sequence number of its registration (its Stamp).
func RoleOf(instance *v1alpha1.RouterInstanceState, invoke v1alpha1.InvocationPolicy, active uint64) string {
	isActive := invoke.HasActiveCallee() && instance.Stamp == active
	switch {
	case instance.Away:
		return RoleAway
	case instance.Drained && !isActive:
		return RoleDrained
	case instance.Unreachable:
		return RoleUnreachable
	case instance.EjectedUntil != 0 || instance.EjectionIgnored && !isActive:
		return RoleEjected
	case isActive:
		return RoleActive
	case !invoke.HasActiveCallee():
		return RoleServing
	case instance.Lacks > 0:
		return RoleIncomplete
	}
	return RoleStandby
}

// RoleOfCallee returns the role of one procedure's callee, such as RoleStandby. The arguments are as for RoleOf.
func RoleOfCallee(callee *v1alpha1.RouterCalleeState, invoke v1alpha1.InvocationPolicy, active uint64) string {
	return RoleOf(&v1alpha1.RouterInstanceState{RouterCalleeState: *callee}, invoke, active)
}

// IsAvailable reports whether a callee is neither drained nor unreachable. It may be ejected, since routers use ejected
// callees when there is no other.
func IsAvailable(callee *v1alpha1.RouterCalleeState) bool {
	return !callee.Drained && !callee.Unreachable
}

// IsHealthy reports whether a callee is neither drained, unreachable nor ejected, so that routers can choose it for calls.
func IsHealthy(callee *v1alpha1.RouterCalleeState) bool {
	return IsAvailable(callee) && callee.EjectedUntil == 0
}

// CalleesByHealth groups the callees of a procedure, or the instances of a service, by health. Each is only in the first list that
// applies. A reconnecting instance stays in its previous list, so that stopping a router raises no alarm.
type CalleesByHealth struct {
	Drained, Unreachable, Ejected []v1alpha1.RouterCalleeState
	// Incomplete lists the healthy instances that have not registered all procedures that the service currently serves.
	Incomplete []v1alpha1.RouterCalleeState
	// Complete lists the healthy instances that can serve all procedures.
	Complete []v1alpha1.RouterCalleeState
}

// GroupInstancesByHealth groups the instances of a service by health.
func GroupInstancesByHealth(instances []v1alpha1.RouterInstanceState) *CalleesByHealth {
	r := &CalleesByHealth{}
	for i := range instances {
		r.add(&instances[i].RouterCalleeState, instances[i].Lacks > 0)
	}
	return r
}

// GroupCalleesByHealth groups the callees of a procedure by health.
func GroupCalleesByHealth(callees []v1alpha1.RouterCalleeState) *CalleesByHealth {
	r := &CalleesByHealth{}
	for i := range callees {
		r.add(&callees[i], false)
	}
	return r
}

func (h *CalleesByHealth) add(callee *v1alpha1.RouterCalleeState, incomplete bool) {
	list := &h.Complete
	switch {
	case callee.Drained:
		list = &h.Drained
	case callee.Unreachable:
		list = &h.Unreachable
	case callee.EjectedUntil != 0 || callee.EjectionIgnored:
		list = &h.Ejected
	case incomplete:
		list = &h.Incomplete
	}
	*list = append(*list, *callee)
}

// Healthy returns the number of callees that are neither drained, unreachable nor ejected.
func (h *CalleesByHealth) Healthy() int { return len(h.Complete) + len(h.Incomplete) }

// Available returns the number of healthy and ejected callees. Routers use ejected callees when there is no other.
func (h *CalleesByHealth) Available() int { return h.Healthy() + len(h.Ejected) }

// Len returns the number of all callees.
func (h *CalleesByHealth) Len() int { return h.Available() + len(h.Drained) + len(h.Unreachable) }

// WantedCallees returns the number of healthy callees that spec asks for: one plus spec.standbys.
func WantedCallees(spec *v1alpha1.WampProcedureSpec) int { return 1 + int(ptr.Deref(spec.Standbys, 1)) }
