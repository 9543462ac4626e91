package wampext

// This file declares the dealer's interfaces with which the cluster changes the active callee, without both callees running
// calls at once.

// A process whose session has ended need not wait for its own lease. It passes LeaseProcedure a secret of its own in the
// keyword argument "token", and in "ended" the latest term whose jobs have all stopped. The router then releases a lease that
// another session has taken with that token, in that term or an earlier one.

// MaxLeaseToken is the maximum length of a lease's token in bytes.
const MaxLeaseToken = 64

// The meta procedures with which the active callee acquires and releases its lease, and announces that it is stopping.
const (
	LeaseProcedure   = "wamp.service.lease"
	ReleaseProcedure = "wamp.service.release"
	LeaveProcedure   = "wamp.service.leave"
)

// IsLeaseProcedure reports whether uri is LeaseProcedure, ReleaseProcedure, LeaveProcedure or a procedure of state.go. Calls of
// these need no permission, since they concern only the caller's own registrations.
func IsLeaseProcedure(uri string) bool {
	return uri == LeaseProcedure || uri == ReleaseProcedure || uri == LeaveProcedure || uri == KeepStateProcedure || uri == ReportStateProcedure
}
