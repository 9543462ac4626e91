package transport

// roundTripPing is the payload of a ping whose pong shows that the peer has read all earlier output.
const roundTripPing = "trip"

// BeginRoundTrip sends a ping, if the peer can be pinged, whose pong shows that the peer has read all earlier output. It
// implements RoundTripper.
func (c livenessConn) BeginRoundTrip() {
	c.p.peerReadSignals.roundTrips.Add(1)
	if c.CanPing() {
		c.p.sendPing(roundTripPing)
	}
}

// OpenRoundTrips returns how many pings of BeginRoundTrip are unanswered. It implements RoundTripper.
func (c livenessConn) OpenRoundTrips() int { return max(0, int(c.p.peerReadSignals.roundTrips.Load())) }
