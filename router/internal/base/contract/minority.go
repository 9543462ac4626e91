package contract

// MinorityObserver is an optional interface of a session.Conn whose session is in no list, and so cannot be sent away.
type MinorityObserver interface {
	// RefusedInMinority is called from any goroutine, before a router without a majority refuses a call.
	RefusedInMinority()
}
