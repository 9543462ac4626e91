package contract

import "time"

// PatientLink is an optional interface of a registry.Link.
type PatientLink interface {
	// PatientUntil returns until when the link's member waits for this replica.
	PatientUntil() time.Time
}

// SlowSubscriber is an optional interface of the cluster.Waiter that the broker returns for an event from another router.
type SlowSubscriber interface {
	// OthersKeepUp reports whether a wait for the slow subscriber delays others on this replica.
	OthersKeepUp() bool
}
