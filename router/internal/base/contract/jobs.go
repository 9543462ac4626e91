package contract

import "github.com/wamp-operator/wamp-operator/router/wamp"

// JobEvent is what a call about a lease shows of the caller's job.
type JobEvent struct {
	Kind    JobEventKind
	Session wamp.ID
	// Realm, Match and URI identify the procedure or the service election that the call names.
	Realm string
	Match wamp.Match
	URI   string
}

// JobEventKind is the kind of a JobEvent.
type JobEventKind uint8

const (
	// JobHolds is a request that got or renewed the lease.
	JobHolds JobEventKind = iota
	// JobWaits is a request that was answered without the lease.
	JobWaits
	// JobRefused is a request for a procedure that has no lease, or that the caller has not registered.
	JobRefused
	// JobReleased is a release by a session that had the lease.
	JobReleased
	// JobFailed is a call with the keyword argument failed: the job has raised an error since the last call.
	JobFailed
)
