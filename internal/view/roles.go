package view

import (
	"k8s.io/utils/ptr"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// The roles of an instance.
const (
	// RoleActive gets all calls.
	RoleActive = "active"
	// RoleStandby can take over.
	RoleStandby = "standby"
	// RoleServing shares the calls with others.
	RoleServing = "serving"
	// RoleDrained has percent 0 in traffic.
	RoleDrained = "drained"
	// RoleAway reconnects, and its place is kept.
	RoleAway = "away"
	// RoleUnreachable is on a silent host.
	RoleUnreachable = "unreachable"
	// RoleEjected has failed several calls in a row.
	RoleEjected = "ejected"
	// RoleIncomplete would be a standby, but lacks a procedure that is served.
	RoleIncomplete = "incomplete"
)

// RoleOf returns the role of an instance in a service with this policy and active stamp.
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

// RoleOfCallee is RoleOf for the callee of one procedure.
func RoleOfCallee(callee *v1alpha1.RouterCalleeState, invoke v1alpha1.InvocationPolicy, active uint64) string {
	return RoleOf(&v1alpha1.RouterInstanceState{RouterCalleeState: *callee}, invoke, active)
}

// IsAvailable reports whether a callee gets calls if no other one can. Routers ignore ejections then.
func IsAvailable(callee *v1alpha1.RouterCalleeState) bool {
	return !callee.Drained && !callee.Unreachable
}

// IsHealthy reports whether routers choose a callee for calls.
func IsHealthy(callee *v1alpha1.RouterCalleeState) bool {
	return IsAvailable(callee) && callee.EjectedUntil == 0
}

// Roster divides the callees of a procedure, or the instances of a service. Each is in exactly one list, the first
// that applies. An instance that is away counts as it did before it left, so that a router's stop raises no alarm.
type Roster struct {
	Drained, Unreachable, Ejected []v1alpha1.RouterCalleeState
	// Incomplete are healthy, and lack a procedure that is served.
	Incomplete []v1alpha1.RouterCalleeState
	// Fit can serve the whole service.
	Fit []v1alpha1.RouterCalleeState
}

// RosterOf returns the roster of the instances of a service.
func RosterOf(instances []v1alpha1.RouterInstanceState) *Roster {
	r := &Roster{}
	for i := range instances {
		r.add(&instances[i].RouterCalleeState, instances[i].Lacks > 0)
	}
	return r
}

// RosterOfCallees returns the roster of the callees of a procedure.
func RosterOfCallees(callees []v1alpha1.RouterCalleeState) *Roster {
	r := &Roster{}
	for i := range callees {
		r.add(&callees[i], false)
	}
	return r
}

func (r *Roster) add(callee *v1alpha1.RouterCalleeState, incomplete bool) {
	list := &r.Fit
	switch {
	case callee.Drained:
		list = &r.Drained
	case callee.Unreachable:
		list = &r.Unreachable
	case callee.EjectedUntil != 0 || callee.EjectionIgnored:
		list = &r.Ejected
	case incomplete:
		list = &r.Incomplete
	}
	*list = append(*list, *callee)
}

// Healthy returns how many callees routers choose for calls.
func (r *Roster) Healthy() int { return len(r.Fit) + len(r.Incomplete) }

// Available returns how many callees get calls if no other one can.
func (r *Roster) Available() int { return r.Healthy() + len(r.Ejected) }

// Len returns the number of all callees.
func (r *Roster) Len() int { return r.Available() + len(r.Drained) + len(r.Unreachable) }

// Wanted returns how many fit callees a declaration asks for.
func Wanted(spec *v1alpha1.WampProcedureSpec) int { return 1 + int(ptr.Deref(spec.Standbys, 1)) }
