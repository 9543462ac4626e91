package dealer

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
)

// A callee that starts usually sends its REGISTERs together, but the cluster answers them one by one. If each answer released
// the calls of its procedure, a caller's calls would arrive grouped by procedure. So while some of these REGISTERs are
// unanswered, the registrations report no room for the calls that wait at their callers' routers. Calls that have already
// arrived are written in the order of their arrival.
//
// That can hold a call of a procedure whose REGISTERED is already written. Its caller's next call may be for one of the
// session's older registrations, so these are busy meanwhile. They queue nothing, since their traffic could overflow the
// connection when it is written all at once.

// registerBurst holds the new registrations that a session has requested while an earlier request was unanswered. It ends when
// all are answered, and at the latest waiting.OrderWait after the second was requested.
type registerBurst struct {
	// registrations is in the order of the requests. All before the index unanswered have been answered.
	registrations []*registration
	unanswered    int
	// arrivals lists the queued calls that have awaitsTurn set, in the order in which they arrived. It may also list calls
	// that have been canceled or returned.
	arrivals []arrival
	// confirmedArrivals is the number of arrivals that have confirmed set.
	confirmedArrivals int
	// blocked lists the registrations that have blockedByBurst set.
	blocked []*registration
	// timer ends the burst. It is nil while there is only one registration.
	timer *time.Timer
}

// arrival is a call in the queue of a registration.
type arrival struct {
	registration *registration
	call         *queuedCall
	confirmed    bool // the registration was confirmed when the call arrived, so the call waits only for other calls
}

// joinBurst adds a new registration to the session's burst, and begins one if necessary. Called with mu held.
func (cl *calleeSide) joinBurst(reg *registration) {
	if cl.burst == nil {
		cl.burst = &registerBurst{}
	}
	burst := cl.burst
	reg.inBurst = true
	burst.registrations = append(burst.registrations, reg)
	if len(burst.registrations) != 2 {
		return
	}
	burst.timer = time.AfterFunc(waiting.OrderWait, func() {
		cl.mu.Lock()
		if cl.burst == burst {
			cl.endBurst()
		}
		cl.unlock(nil)
	})
}

// mustAwaitTurn reports whether a call of reg has to be queued, because REGISTERED is not written yet for reg or for an earlier
// call of its burst. Called with mu held.
func (cl *calleeSide) mustAwaitTurn(reg *registration) bool {
	return reg.inBurst && (!reg.confirmed || len(cl.burst.arrivals) > 0)
}

// wouldOvertakeBurst reports whether reg is older than the burst, and a call of it would overtake one that the burst holds for a
// confirmed registration. Called with mu held.
func (cl *calleeSide) wouldOvertakeBurst(reg *registration) bool {
	return cl.burst != nil && cl.burst.confirmedArrivals > 0 && !reg.inBurst
}

// reportWhenUnblocked has the cluster notified when calls of reg no longer overtake the burst. Called with mu held.
func (cl *calleeSide) reportWhenUnblocked(reg *registration) {
	if !reg.blockedByBurst {
		reg.blockedByBurst = true
		cl.burst.blocked = append(cl.burst.blocked, reg)
	}
}

// awaitTurn keeps the queued call w from being written before the calls that have arrived earlier. Called with mu held.
func (cl *calleeSide) awaitTurn(reg *registration, w *queuedCall) {
	w.awaitsTurn = true
	cl.burst.arrivals = append(cl.burst.arrivals, arrival{reg, w, reg.confirmed})
	if reg.confirmed {
		cl.burst.confirmedArrivals++
	}
}

// advanceBurst writes the calls whose turn has come after a REGISTER was answered, and ends the burst if that was its last.
// Called with mu held.
func (cl *calleeSide) advanceBurst() {
	burst := cl.burst
	if burst == nil {
		return
	}
	for len(burst.arrivals) > 0 && !burst.arrivals[0].registration.awaitsRegistered() {
		cl.writeFirstArrival()
	}
	for burst.unanswered < len(burst.registrations) && burst.registrations[burst.unanswered].pendingRegisters == 0 {
		burst.unanswered++
	}
	if burst.unanswered == len(burst.registrations) {
		cl.endBurst()
	}
}

// awaitsRegistered reports whether the registration is not confirmed, but may still be.
func (r *registration) awaitsRegistered() bool { return !r.confirmed && r.pendingRegisters > 0 }

// writeFirstArrival lets the oldest call of the burst be written. Called with mu held.
func (cl *calleeSide) writeFirstArrival() {
	first := cl.burst.arrivals[0]
	cl.burst.arrivals[0] = arrival{}
	cl.burst.arrivals = cl.burst.arrivals[1:]
	first.call.awaitsTurn = false
	if !first.registration.forbidden {
		cl.dispatch(first.registration)
	}
	if first.confirmed {
		cl.burst.confirmedArrivals--
	}
	if cl.burst.confirmedArrivals == 0 {
		for _, reg := range cl.burst.blocked {
			reg.blockedByBurst = false
			cl.noteLoadChange(reg)
		}
		cl.burst.blocked = nil
	}
}

// endBurst writes the queued calls of the confirmed registrations, and lets them report their room. Called with mu held.
func (cl *calleeSide) endBurst() {
	burst := cl.burst
	if burst.timer != nil {
		burst.timer.Stop()
	}
	for len(burst.arrivals) > 0 {
		cl.writeFirstArrival()
	}
	cl.burst = nil
	for _, reg := range burst.registrations {
		reg.inBurst = false
		cl.noteLoadChange(reg)
	}
}
