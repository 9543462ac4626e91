package events

// SlowSubscriber is an optional interface of a cluster.Waiter. The broker returns such a Waiter to apply back-pressure when
// a local subscriber is too slow for an event from another router.
type SlowSubscriber interface {
	// OthersKeepUp reports whether the event has other subscribers on this router that are not slow. Waiting for the slow
	// subscriber would delay them.
	OthersKeepUp() bool
}
