package view

import "github.com/wamp-operator/wamp-operator/api/v1alpha1"

// The roles of an instance that can get calls.
const (
	// RoleActive gets all calls.
	RoleActive = "active"
	// RoleStandby can take over.
	RoleStandby = "standby"
	// RoleServing shares the calls with others.
	RoleServing = "serving"
	// RoleDrained has percent 0 in traffic.
	RoleDrained = "drained"
)

// RoleOf returns the role of an instance in a service with this policy and active stamp, or why it gets no calls: away,
// unreachable, ejected or incomplete.
func RoleOf(instance *v1alpha1.RouterInstanceState, invoke v1alpha1.InvocationPolicy, active uint64) string {
	isActive := invoke.HasActiveCallee() && instance.Stamp == active
	switch {
	case instance.Away:
		return "away"
	case instance.Unreachable:
		return "unreachable"
	case isActive:
		return RoleActive
	case instance.Drained:
		return RoleDrained
	case instance.EjectedUntil != 0:
		return "ejected"
	case !invoke.HasActiveCallee():
		return RoleServing
	case instance.Lacks > 0:
		return "incomplete"
	}
	return RoleStandby
}
