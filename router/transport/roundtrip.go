package transport

// roundTripPing is the payload of a ping whose pong shows that the peer has read all earlier output.
const roundTripPing = "trip"

// BeginRoundTrip sends a ping, if the peer can be pinged, whose pong shows that the peer has read all earlier output. It
// implements contract.RoundTripper.
func (c livenessConn) BeginRoundTrip() {
	c.p.peerReadSignals.roundTrips.Add(1)
	if c.CanPing() {
		c.p.sendPing(roundTripPing)
	}
}

// RoundTripsEnded reports whether the peer has answered all pings of BeginRoundTrip. It implements contract.RoundTripper.
func (c livenessConn) RoundTripsEnded() bool { return c.p.peerReadSignals.roundTrips.Load() <= 0 }
