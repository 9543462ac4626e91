package liveness

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
)

// StaysSilent pings the client of conn, and reports whether it sends nothing for the given time. If the client cannot be pinged, its
// host has to acknowledge a TCP probe instead. StaysSilent returns false when ctx ends, and if neither can be observed. Calls for
// one connection must not overlap, since each restores its keep-alive setting.
func StaysSilent(ctx context.Context, conn Conn, limit time.Duration) bool {
	before, isTCP := conn.TCPState()
	pinged := conn.CanPing()
	switch {
	case pinged:
		conn.BeginRoundTrip()
	case !isTCP:
		return false
	case conn.Watch() == nil:
		conn.ProbeEvery(idleProbeEvery)
		defer restoreProbes(conn)
	}
	// Only the pauses are added up, so that a router that was stopped ends no session.
	var silence time.Duration
	for pause := time.Millisecond; silence < limit; pause = min(2*pause, interval) {
		if watch := conn.Watch(); watch != nil && !pinged { // the Monitor sets the interval of its callees' probes
			watch.ProbeHost(func() {})
		}
		select {
		case <-ctx.Done():
			return false
		case <-time.After(pause):
		}
		// The kernel sees an answer even while the router does not read the connection.
		now, _ := conn.TCPState()
		if pinged && (conn.OpenRoundTrips() == 0 || now.Received != before.Received) || !pinged && now.Segments != before.Segments {
			return false
		}
		if isWindowFull(before) && now.Acked != before.Acked { // the client reads the output that precedes the ping
			return false
		}
		before = now
		if conn.Reading() {
			silence += pause
		}
	}
	return true
}

// restoreProbes ends the frequent keep-alive probes of StaysSilent. If the client has become a callee meanwhile, it leaves that to the
// Monitor, which may need them.
func restoreProbes(conn Conn) {
	if watch := conn.Watch(); watch != nil {
		watch.ProbeHost(func() {})
		return
	}
	conn.ProbeEvery(0)
}

// isWindowFull reports whether output waits because the peer's host has no room for it.
func isWindowFull(s socket.TCPState) bool { return s.Unsent && !s.InFlight && !s.WindowOpen }
