package realms

import "time"

// nextCallWait is how long a retiring session may take to send another call after its last answer.
const nextCallWait = 200 * time.Millisecond

// nextCall delays the end of a session that has just got an answer. Many programs send their next call at that moment, and
// some libraries never end a call that crosses the close of their connection. A call that arrives in time is refused instead.
//
// The session keeps its paused registrations meanwhile, so the wait uses up neither hold nor returnWithin.
type nextCall struct {
	session retiring
	// until is nextCallWait after the session was last seen with an open call.
	until time.Time
}

// expected reports whether the session should stay for another call. It has to be called at each step of the departure.
func (n *nextCall) expected(now time.Time) bool {
	h := n.session.handler
	if h.session.RepeatsCalls() || h.moves || !h.session.Open() {
		return false
	}
	if calls, _ := n.session.Open(); calls > 0 {
		n.until = now.Add(nextCallWait)
	}
	hasTime := n.session.deadline.Sub(now) > refusalsWait
	return hasTime && now.Before(n.until) && h.session.Waiting() == 0
}
