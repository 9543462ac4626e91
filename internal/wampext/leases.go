package wampext

// This file declares the dealer's interfaces with which the cluster changes the active callee, without both callees running
// calls at once.

// The meta procedures with which the active callee acquires and releases its lease, and announces that it is stopping.
const (
	LeaseProcedure   = "wamp.service.lease"
	ReleaseProcedure = "wamp.service.release"
	LeaveProcedure   = "wamp.service.leave"
)

// IsLeaseProcedure reports whether uri is LeaseProcedure, ReleaseProcedure or LeaveProcedure. Calls of these need no
// permission, since they concern only the caller's own registrations.
func IsLeaseProcedure(uri string) bool {
	return uri == LeaseProcedure || uri == ReleaseProcedure || uri == LeaveProcedure
}
