package session

// MinorityObserver is an optional interface of a Conn that is notified when a router without a majority refuses its
// call. It is for sessions that are not in the router's session list, and so cannot be told to reconnect elsewhere.
type MinorityObserver interface {
	// RefusedInMinority is called from any goroutine, before a router without a majority refuses a call.
	RefusedInMinority()
}
