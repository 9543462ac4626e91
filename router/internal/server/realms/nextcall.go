package realms

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
)

const (
	// nextCallWait is the longest wait for another call after the last answer. Only a slow client, or one that cannot be
	// pinged, needs all of it.
	nextCallWait = 200 * time.Millisecond
	// reactionTime is the wait after the pong, which a library may send before the program has seen the answer.
	reactionTime = 20 * time.Millisecond
)

// nextCall delays the end of a session that has just got an answer. Many programs send their next call at that moment, and
// some libraries never end a call that crosses the close of their connection. A call that arrives in time is refused instead.
//
// The wait lasts about a round trip. A longer one would also refuse the call of a program that pauses between its calls, and
// that would otherwise make this call in its next session.
//
// The session keeps its paused registrations meanwhile, so the wait uses up neither hold nor returnWithin.
type nextCall struct {
	session retiring
	// until is the end of the wait. It is at most nextCallWait after the session was last seen with an open call.
	until time.Time
	// pinged is true if a ping was sent since the session was last seen with an open call.
	pinged bool
}

// observe records whether the session has an open call. It has to be called before each step of the departure.
func (n *nextCall) observe(now time.Time) {
	if calls, _ := n.session.Open(); calls > 0 {
		n.until = now.Add(nextCallWait)
		n.pinged = false
	}
}

// expected reports whether the session should stay for another call. The session must have no open call, and its new calls
// must be held, so that no answer follows the ping.
func (n *nextCall) expected(now time.Time) bool {
	h := n.session.handler
	if h.session.RepeatsCalls() || h.moves || !h.session.Open() {
		return false
	}
	hasTime := n.session.deadline.Sub(now) > refusalsWait
	if !hasTime || !now.Before(n.until) || h.session.Waiting() > 0 {
		return false
	}
	n.limitToRoundTrip(now)
	return true
}

// limitToRoundTrip pings the client, and shortens the wait once the pong has arrived.
func (n *nextCall) limitToRoundTrip(now time.Time) {
	conn, ok := n.session.handler.session.Liveness().(contract.RoundTripper)
	if !ok {
		return
	}
	if !n.pinged {
		n.pinged = true
		conn.BeginRoundTrip()
	}
	if conn.RoundTripsEnded() && n.until.Sub(now) > reactionTime {
		n.until = now.Add(reactionTime)
	}
}
