package contract

// RoundTripper is an optional interface of a liveness.Conn. It uses pings to find out whether the client has read all
// earlier output.
type RoundTripper interface {
	// BeginRoundTrip queues a ping behind all output. If the client cannot be pinged, the round trip never ends.
	BeginRoundTrip()
	// RoundTripsEnded reports whether the client has answered all pings of BeginRoundTrip.
	RoundTripsEnded() bool
}
