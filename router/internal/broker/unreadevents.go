package broker

// Unread describes the events that a reader has yet to handle.
type Unread struct {
	Events int
	// Share is the fraction of the event history, from 0 to 1, between the oldest unread event and the present.
	Share float64
	// Evicted is true if the history has dropped an unread event, so that the job's next instance would miss it.
	Evicted bool
}
