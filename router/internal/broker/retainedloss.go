package broker

import "time"

// RetainedLoss counts the retained events that a broker has dropped for lack of room. Testaments are counted separately from
// other events.
type RetainedLoss struct {
	// Testaments is true if the dropped events were testaments.
	Testaments bool
	Events     uint64
	// Last, Topic and Cause say when the latest retained event was dropped, on which topic, and why.
	Last         time.Time
	Topic, Cause string
}
