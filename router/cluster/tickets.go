package cluster

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A replica of protocol 4 has no gates, but queues calls at their callee. A line gives itself the
// credits for such a callee: quickly, or slowly after a refusal.
const (
	queueCredit    = 32
	queuePause     = time.Millisecond
	queueFullPause = 100 * time.Millisecond
)

// ticket is the state of a line for a callee that had no room. While it exists, calls are sent to
// the callee only for a credit.
type ticket struct {
	stamp     uint64
	callee    *registry.Entry // in line.callees
	why       refusal
	sent      time.Time // zero if the gate does not have it yet
	credit    int
	queueFull bool
	// kept has the first call of each caller that passCallback did not send.
	kept    map[*Order]*place
	retries bool // see retryCallbacks
}

// ticket returns the ticket for a callee, or nil. l may be nil.
func (l *line) ticket(stamp uint64) *ticket {
	if l != nil {
		for _, t := range l.tickets {
			if t.stamp == stamp {
				return t
			}
		}
	}
	return nil
}

// takeTicket returns the ticket for a callee, and adds one if there is none.
func (l *line) takeTicket(e *registry.Entry, why refusal) *ticket {
	t := l.ticket(e.Stamp)
	if t == nil {
		t = &ticket{stamp: e.Stamp, callee: e, why: why}
		l.tickets, l.unrecalled = append(l.tickets, t), true
	}
	return t
}

// takeTickets takes a ticket for each callee that may take a call. It reports false if there is none.
func (l *line) takeTickets(r *routing, why refusal) (found bool) {
	for i := range l.callees.Entries {
		if e := &l.callees.Entries[i]; r.mayTake(l.callees, e) && l.takeTicket(e, why).why != refusedGone {
			found = true
		}
	}
	return found
}

// setReason changes why calls wait for a callee, which determines whether they may go to another.
func (l *line) setReason(t *ticket, why refusal) {
	if t.why != why {
		t.why = why
		l.Reset(l.room.now)
		l.touch()
	}
}

// awaitRoom moves a call to the lane of the callees without room. The result is that of line.route.
func (l *line) awaitRoom(r *routing, v verdict) bool {
	var stamp uint64
	switch {
	case v.callee != nil:
		stamp = l.takeTicket(v.callee, v.why).stamp
	case !l.Has(waiting.Lane{State: waiting.ForRoom, Class: r.class()}) && !l.takeTickets(r, v.why):
		return l.awaitCallee(r, refusedUnreachable)
	}
	if l.passPause(r, stamp) || l.passCallback(r, stamp) {
		return true
	}
	l.put(r, waiting.ForRoom, stamp)
	r.place.needsCredit = true
	l.recallKeyless(r)
	if v.why == refusedBusy {
		l.room.chain(r, l.soleCallee(r))
	} else {
		l.room.chain(r, nil)
	}
	return true
}

// passPause delivers a call whose caller is itself the paused callee that it waits for. The pause
// lasts until the callee's invocations have ended, and these may need the call.
func (l *line) passPause(r *routing, stamp uint64) (sent bool) {
	c, ok := r.caller.(waitingCaller)
	if !ok {
		return false
	}
	for _, t := range l.tickets {
		e, x := t.callee, l.room.x
		if t.why != refusedPaused || e.Handle == nil || !c.Is(calleeOf(e)) || x.paused(l.p, l.callees, e) && !finishing(l.callees, e) ||
			stamp != t.stamp && (stamp != 0 || !r.mayTake(l.callees, e)) {
			continue
		}
		if x.deliverTo(calleeOf(e), l.p, e.Stamp, r, r.caller) == 0 {
			l.room.leave(r)
			return true
		}
		l.stale.Store(true) // no credit will come, so the next look tries again
	}
	return false
}

// firstFor returns the first call that waits for a callee's room, or nil, and the ticket for all.
func (l *line) firstFor(t *ticket) (*routing, waiting.Ticket) {
	first, calls, bytes := l.First(func(lane waiting.Lane, r *routing) bool {
		return lane.State == waiting.ForRoom && (lane.Callee == t.stamp || lane.Callee == 0 && r.mayTake(l.callees, t.callee))
	})
	if first == nil {
		return nil, waiting.Ticket{}
	}
	return first.Value, waiting.Ticket{Calls: calls, Bytes: bytes, Waited: l.room.now.Sub(first.Since), Reason: t.why}
}

// useTickets spends the credits, and sends the tickets that are new, settled or due again.
func (l *line) useTickets() {
	for i := 0; i < len(l.tickets); i++ {
		if !l.useTicket(l.tickets[i]) {
			l.tickets = slices.Delete(l.tickets, i, i+1)
			i--
		}
	}
}

// useTicket reports false if the ticket has ended.
func (l *line) useTicket(t *ticket) bool {
	fresh, settles := t.sent.IsZero(), t.credit > 0
	if !fresh && !settles && l.room.now.Sub(t.sent) < waiting.Renewal {
		return true
	}
	t.sent = l.room.now
	if t.why == refusedGone {
		if t.credit = 0; !fresh { // it is still listed, so it is tried again
			l.Reset(l.room.now)
			l.touch()
		}
		return fresh
	}
	l.spend(t)
	_, ask := l.firstFor(t)
	if fresh && ask.Calls == 0 { // its calls went to others, and further ones skip it until it has room
		ask = waiting.Ticket{Calls: 1, Reason: t.why}
	}
	ask.Settles = settles || fresh
	l.ask(t, ask)
	return ask.Calls > 0 || t.why == refusedGone
}

// spend sends calls for the credit of a ticket.
func (l *line) spend(t *ticket) {
	left := t.credit
	t.credit = 0
	for bytes := 0; left > 0; {
		r, _ := l.firstFor(t)
		if r == nil || bytes > 0 && bytes+r.place.Size > waiting.CreditBytes {
			return
		}
		if l.staysBehind(r, t.callee) {
			continue
		}
		switch l.send(r, t.callee).why {
		case 0, refusedMemory:
			left, bytes = left-1, bytes+r.place.Size
			l.room.leave(r)
		case refusedGone:
			l.setReason(t, refusedGone)
			return
		default:
			return
		}
	}
}

// ask sends a ticket to the gate of its callee.
func (l *line) ask(t *ticket, ask waiting.Ticket) {
	x, to := l.room.x, t.callee.Member
	switch {
	case to == x.self:
		l.credit(t, x.askGate(l.room.via, gateKey{l.id, t.stamp}, to, ask))
	case to.SupportsTickets.Load():
		sendTo(to, ticketFrame(l.room.via, gateKey{l.id, t.stamp}, ask))
	case ask.Calls > 0:
		pause := queuePause
		if t.queueFull {
			pause, t.queueFull = queueFullPause, false
		}
		x.clock.AfterFunc(pause, func() { x.onCredit(nil, to, gateKey{l.id, t.stamp}, gateCredit{Calls: queueCredit}) })
	}
}

// credit applies the answer of a gate, which may be empty.
func (l *line) credit(t *ticket, c gateCredit) {
	switch {
	case c.Calls > 0:
		t.credit = c.Calls
		l.touch()
	case c.Reason != 0:
		l.setReason(t, c.Reason)
	}
}

// onCredit handles the answer of a gate at a member, which may be this one.
func (x *calls) onCredit(via *backlog.Via, from *registry.Member, key gateKey, c gateCredit) {
	if c.Calls == 0 && c.Reason == 0 {
		return
	}
	withdraw := func() {
		if from == x.self {
			x.askGate(via, key, from, waiting.Ticket{})
		} else if from.SupportsTickets.Load() {
			sendTo(from, ticketFrame(via, key, waiting.Ticket{}))
		}
	}
	if !x.withLine(via, key.procedure, func(l *line) {
		if t := l.ticket(key.stamp); t != nil {
			l.credit(t, c)
		} else {
			withdraw()
		}
	}) {
		withdraw()
		// A line that began meanwhile has just lost its ticket.
		x.withLine(via, key.procedure, func(l *line) {
			if t := l.ticket(key.stamp); t != nil {
				t.sent = time.Time{}
			}
		})
	}
}

// waitingCaller is what the dealer's callers add to Caller.
type waitingCaller interface {
	// Copy returns the payload if the caller keeps a copy of it anyway. It stays valid.
	Copy() (wamp.Payload, bool)
	// Waited records that the call has waited.
	Waited(uri string, details wamp.Dict, since time.Time)
	// TimeoutLeft returns Call.Timeout less the time that has passed.
	TimeoutLeft() uint32
	// Is reports whether the caller's session is this callee.
	Is(Callee) bool
}
