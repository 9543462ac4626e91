package contract

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// JobEvent is what a call about a lease shows of the caller's job.
type JobEvent struct {
	Kind    JobEventKind
	Session wamp.ID
	// Realm, Match and URI identify the procedure or the service election that the call names.
	Realm string
	Match wamp.Match
	URI   string
	// Readings measures the readings of JobReads. It may be called only before the receiver of the event returns.
	Readings func() []Reading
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
	// JobReads is any call about a lease. It states which topics the job reads, if any.
	JobReads
)

// MaxReadings is how many readings of one call count.
const MaxReadings = 32

// Reading is how far a job has read a topic or pattern.
type Reading struct {
	Topic string
	Unread
	// LastGap is the time of the job's last gap notice, and LastLoss that of the last one with a proven loss. Each is
	// zero if there was none recently.
	LastGap, LastLoss time.Time
}

// Unread describes the events that a reader has yet to handle.
type Unread struct {
	Events int
	// Share is the part of the history, from 0 to 1, that lies between the oldest of these events and the present.
	Share float64
	// Evicted reports that the history has dropped one of them, so a successor would miss it.
	Evicted bool
}
