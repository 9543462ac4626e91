package contract

import "time"

// RetainedLoss counts the retained events of one kind that a broker has dropped for lack of room.
type RetainedLoss struct {
	// Testaments is true if the dropped events were testaments.
	Testaments bool
	Events     uint64
	// Last, Topic and Cause describe the latest loss.
	Last         time.Time
	Topic, Cause string
}
