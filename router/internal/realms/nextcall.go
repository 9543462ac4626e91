package realms

import "time"

const (
	// nextCallWait is the longest time that a closing session stays open after its last answer, in case the client sends
	// another call. Only a slow client, or one that cannot be pinged, needs all of it.
	nextCallWait = 200 * time.Millisecond
	// clientReactionTime is how long a closing session stays open after the client's pong. A library may send the pong before its
	// program has seen the preceding answer and made the next call.
	clientReactionTime = 20 * time.Millisecond
)

// closeDelay delays closing a session that has just received an answer. Many programs send their next call at that moment, and
// some libraries never complete a call that is in flight when the connection closes. A call that arrives during the delay
// gets an error instead.
//
// Closing the session is delayed by about one round trip. With a longer delay, the router would also refuse the next call of
// a program that pauses between calls, although that call could succeed in the next session.
//
// No timing removes the risk. A call that crosses the router's last message gets no answer, and such a library ignores an
// ERROR that follows GOODBYE or the close frame. That window is about one round trip wide, and the delay only chooses its
// position. So a program has to race each call against the end of its connection, as docs/wamp.md shows.
//
// While the close is delayed, the session stays registered, though it gets no new calls. So the delay does not count against
// the timeouts for a missing callee, spec.hold and failover.returnWithin.
type closeDelay struct {
	session closingSession
	// until is when the router stops waiting for another call. It is at most nextCallWait after the session was last seen
	// with an open call.
	until time.Time
	// pings counts the pings since the session was last seen with an open call.
	pings int
	// pingedAt is when the last of these pings was sent. firstPongAt is zero until the first one is answered.
	pingedAt, firstPongAt time.Time
}

// observe restarts the wait for the client's next call if the closing session has an open call. Call it before each
// departure.SessionDrainer.Step.
func (d *closeDelay) observe(now time.Time) {
	if calls, _ := d.session.Open(); calls > 0 {
		d.until = now.Add(nextCallWait)
		d.pings = 0
		d.firstPongAt = time.Time{}
	}
}

// expectsAnotherCall reports whether the session should stay open because the client may be about to send another call. It
// pings the client to find out. The session must have no open call, and its new calls must be held back, so that no answer
// follows that ping.
func (d *closeDelay) expectsAnotherCall(now time.Time) bool {
	h := d.session.handler
	if h.session.RepeatsCalls() || h.supportsMoves || !h.session.Open() {
		return false
	}
	hasTime := d.session.deadline.Sub(now) > refusalsWait
	if !hasTime || !now.Before(d.until) || h.session.Waiting() > 0 {
		return false
	}
	return !d.clientIsIdle(now)
}

// clientIsIdle pings the client twice, and reports whether its program has had time to react to the last answer. A library
// may read the first ping together with that answer, and send the pong before the program runs. The second ping follows
// after clientReactionTime, and stays unanswered while the program blocks its event loop. The two round trips overlap.
func (d *closeDelay) clientIsIdle(now time.Time) bool {
	conn := d.session.handler.session.Liveness()
	if conn == nil {
		return false
	}
	if d.pings == 0 || d.pings == 1 && now.Sub(d.pingedAt) >= clientReactionTime {
		d.pings++
		d.pingedAt = now
		conn.BeginRoundTrip()
	}
	open := conn.OpenRoundTrips()
	if open < d.pings && d.firstPongAt.IsZero() {
		d.firstPongAt = now
	}
	return open == 0 && now.Sub(d.firstPongAt) >= clientReactionTime
}
