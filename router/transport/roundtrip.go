package transport

// roundTripPing is the payload of a ping whose pong shows that the peer has read all earlier output.
const roundTripPing = "trip"

// BeginRoundTrip implements liveness.Conn.
func (c livenessConn) BeginRoundTrip() {
	c.p.peerReadSignals.roundTrips.Add(1)
	if c.CanPing() {
		c.p.sendPing(roundTripPing)
	}
}

// OpenRoundTrips implements liveness.Conn.
func (c livenessConn) OpenRoundTrips() int { return max(0, int(c.p.peerReadSignals.roundTrips.Load())) }
