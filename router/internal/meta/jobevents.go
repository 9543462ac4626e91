package meta

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/broker"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// JobEvent reports the state of a client's background job, as revealed by the client's call of a lease procedure.
type JobEvent struct {
	Kind    JobEventKind
	Session wamp.ID
	// Instance is the instance name or the authid of the session. It is empty for JobReportsProgress.
	Instance string
	// Realm, Match and URI identify the procedure or service whose lease the call concerns.
	Realm string
	Match wamp.Match
	URI   string
	// Readings computes how far the job has read each topic, in an event of the kind JobReportsProgress. It may be called only until
	// the event's handler returns.
	Readings func() []TopicProgress
}

// JobEventKind classifies a job's call of a lease procedure by its outcome or content.
type JobEventKind uint8

const (
	// JobHoldsLease means that the job has acquired or renewed the lease.
	JobHoldsLease JobEventKind = iota
	// JobAwaitsLease means that the job has requested the lease and has not got it.
	JobAwaitsLease
	// JobRefused means that the job has requested the lease of a procedure that has no lease, or that its session has not
	// registered.
	JobRefused
	// JobReleased means that the job has released the lease that it held.
	JobReleased
	// JobFailed means that the job has raised an error since its last lease call, as reported by the keyword argument
	// "failed".
	JobFailed
	// JobReportsProgress is the kind of event that says how far a job has read its topics, if it reads any. Every call of a
	// lease procedure causes such an event.
	JobReportsProgress
	// LoadFailed and SaveFailed mean that the instance has reported a failed load or save of its state.
	LoadFailed
	SaveFailed
	// SaveOverdue means that a handover has stopped waiting for the instance's save.
	SaveOverdue
	// EventsMissed means that the instance has not handled its earlier events before a load or a save.
	EventsMissed
)

// MaxProgressTopics is the most topics for which one lease call can report a job's progress. Further topics are ignored.
const MaxProgressTopics = 32

// TopicProgress describes how far a background job has processed the events of a topic or pattern.
type TopicProgress struct {
	Topic string
	broker.Unread
	// LastGap is when the job was last notified that it may have missed events. LastLoss is when it was last notified of a
	// certain loss. Each is zero if there was no recent notice.
	LastGap, LastLoss time.Time
}
