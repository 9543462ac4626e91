package contract

import "time"

// GracePeriodLink is an optional interface of a registry.Link. It reports how long the other router tolerates this router's
// silence.
type GracePeriodLink interface {
	// PatientUntil returns the time until which the other router keeps the link even if this process does not run.
	PatientUntil() time.Time
}

// SizeAwareLink is an optional interface of a registry.Link that keeps room for small frames while large ones fill it.
type SizeAwareLink interface {
	// FullFor reports whether a frame of about size bytes should wait.
	FullFor(size int) bool
}

// SlowSubscriber is an optional interface of a cluster.Waiter. The broker returns such a Waiter to apply back-pressure when
// a local subscriber is too slow for an event from another router.
type SlowSubscriber interface {
	// OthersKeepUp reports whether the event has other subscribers on this router that are not slow. Waiting for the slow
	// subscriber would delay them.
	OthersKeepUp() bool
}
