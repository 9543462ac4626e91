package transport

// RoundTripper is an optional interface of a liveness.Conn. It uses pings to find out whether the client has read all
// earlier output.
type RoundTripper interface {
	// BeginRoundTrip queues a ping behind all output. If the client cannot be pinged, the round trip never ends.
	BeginRoundTrip()
	// OpenRoundTrips returns how many of these pings the client has not answered.
	OpenRoundTrips() int
}
