package simulation

import (
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// simCallee is a registration of a session.
type simCallee struct {
	w         *simCluster
	client    *simSession
	node      *simNode
	session   wamp.ID
	procedure *simProcedure
	uri       string
	invoke    registry.Policy
	// record is the judge's view of the registration. Its concurrency is set from the start, and its other fields at REGISTERED.
	record judge.Registration
	stamp  uint64
	given  wamp.ID // the id in REGISTERED

	asked     time.Time
	confirmed time.Time // zero until REGISTERED
	ended     time.Time // zero until the router has handled the end of the registration
	leaving   bool      // the session has sent UNREGISTER
	refused   bool

	// busy lists the times at which the callee had no room for a call, and turned holds those calls.
	busy   []time.Time
	turned map[*simCall]bool
	// newest is the call that began last among those that the callee has received.
	newest    *simCall
	failures  int // the number of calls that the callee has failed or declined
	ejections []simEjection
}

func (c *simCallee) String() string { return c.client.String() }

// wasRegistering reports whether a call that began at a time may have waited for REGISTERED, either of this registration or of
// one that the session has requested together with it.
func (c *simCallee) wasRegistering(at time.Time) bool {
	together := func(other *simCallee) bool {
		return (other.confirmed.IsZero() || other.confirmed.After(at)) && other.asked.Before(c.confirmed.Add(waiting.OrderWait))
	}
	return c.confirmed.After(at) || at.Sub(c.confirmed) < waiting.OrderWait && slices.ContainsFunc(c.client.callees, together)
}

// isRegistered reports whether the registration is confirmed and has not ended.
func (c *simCallee) isRegistered() bool { return !c.confirmed.IsZero() && c.ended.IsZero() }

func (c *simCallee) recordRefusal(call *simCall) {
	c.busy = append(c.busy, c.w.net.now)
	c.turned[call] = true
}

// register sends REGISTER.
func (s *simSession) register(p *simProcedure) *simCallee {
	w := s.w
	c := &simCallee{
		w: w, client: s, node: s.node, session: s.id, procedure: p, uri: p.uri, invoke: p.invoke,
		asked: w.net.now, turned: map[*simCall]bool{},
	}
	if p.mixed && w.net.oneIn(2) {
		c.invoke = registry.Last
	}
	options := map[string]any{"invoke": c.invoke.String(), "match": p.match.String()}
	if p.concurrency > 0 {
		c.record.Concurrency = 1 + w.net.random.IntN(p.concurrency)
		options["concurrency"] = c.record.Concurrency
	}
	s.callees = append(s.callees, c)
	w.callees = append(w.callees, c)
	w.of[c.uri] = append(w.of[c.uri], c)
	w.net.note("%v asks for %s as %v", s, c.uri, c.invoke)
	c.request(&wamp.Message{Type: wamp.Register, URI: p.uri, Dict: simDict(options)}, nil)
	return c
}

// unregister sends UNREGISTER.
func (c *simCallee) unregister() {
	c.leaving = true
	c.request(&wamp.Message{Type: wamp.Unregister, ID: c.given}, func() {
		c.w.net.note("%v unregisters %s", c, c.uri)
		c.end()
	})
}

func (c *simCallee) request(m *wamp.Message, read func()) {
	m.Request = c.client.newRequest()
	c.client.requests[m.Request] = c
	c.client.conn.write(simMessage{bytes: encodeMessage(m), needsStep: true, read: read})
}

// handleReply handles the answer to REGISTER or UNREGISTER.
func (c *simCallee) handleReply(m *wamp.Message) {
	switch m.Type {
	case wamp.Registered:
		c.given = m.ID
	case wamp.Unregistered:
		c.record.Unregistered = true
		c.w.judgeUnregistered(c)
	}
}

// confirm reports the registration to the judge.
func (c *simCallee) confirm() {
	p := c.w.records[c.procedure]
	c.record.Of = c
	c.record.Callee = &c.client.record
	c.record.Procedure = p
	c.record.Position = c.stamp
	c.record.Life = judge.Since(c.w.elapsed())
	if !c.ended.IsZero() {
		c.record.Life.To = c.record.Life.From
	}
	p.Registrations = append(p.Registrations, &c.record)
}

func (c *simCallee) end() {
	if c.ended.IsZero() {
		c.ended = c.w.net.now
		c.record.Life.To = c.w.elapsed()
	}
}

// simInvocation is a call at a callee.
type simInvocation struct {
	callee  *simCallee
	call    *simCall
	record  *judge.Invocation
	request wamp.ID
	// done is true once the callee sends no further message for the invocation.
	done    bool
	results int
}

func (inv *simInvocation) String() string {
	return fmt.Sprintf("at %v from %v %s", inv.callee, inv.record.Life.From, inv.record.Answer)
}

// handleInvocation handles an INVOCATION.
func (s *simSession) handleInvocation(m *wamp.Message) {
	w := s.w
	call := w.callOf(m.Payload)
	if int(m.Request) > len(s.invocations) {
		c := s.registration(m.ID)
		if int(m.Request) != len(s.invocations)+1 {
			w.net.fail("%v got the INVOCATION %d after %d others, want consecutive request ids: %v", s, m.Request, len(s.invocations), call)
			return
		}
		if c == nil {
			w.net.fail("P7: %v got an INVOCATION before REGISTERED: %v", s, call)
			return
		}
		s.invocations = append(s.invocations, c.accept(call, m))
	}
	inv := s.invocations[m.Request-1]
	if inv.call != call {
		w.net.fail("P7: %v got a piece of another call: %v", s, call)
	}
	more, _ := m.Dict.Bool("progress")
	w.judge.Piece(inv.record, partNumber(m.Payload.Args), more)
	if more {
		w.stats.Pieces++
	} else {
		inv.work()
	}
}

// accept begins an invocation.
func (c *simCallee) accept(call *simCall, m *wamp.Message) *simInvocation {
	w := c.w
	s := w.net
	s.note("%v gets call %d of %s", c, call.record.Number, call.uri)
	inv := &simInvocation{callee: c, call: call, request: m.Request}
	inv.record = w.judge.Invoked(&call.record, &c.record, w.elapsed())
	inv.record.Of = inv
	called, _ := m.Dict.Str("procedure")
	if call.procedure != c.procedure || c.procedure.match != wamp.Exact && called != call.uri {
		s.fail("P1: the callee of %s got a call of %q: %v", c.uri, called, call)
	}
	w.judgeDelivery(inv)
	switch {
	case c.client.caller: // do not fill a caller's connection, since the dealer would hold back its next call
	case s.oneIn(w.stallOnceIn):
		c.client.fillConnection(1500 * time.Millisecond)
	case s.oneIn(w.fillOnceIn):
		c.client.fillConnection(s.randomDuration(time.Millisecond, 60*time.Millisecond))
	}
	return inv
}

// work answers the call after a while.
func (inv *simInvocation) work() {
	c := inv.callee
	s := c.w.net
	call := &inv.call.record
	if inv.call.endless {
		return
	}
	if call.Pieces == 0 && s.oneIn(60) {
		c.node.later(s.randomDuration(0, 20*time.Millisecond), func() { inv.fail(wamp.ErrUnavailable, judge.Declined) })
		return
	}
	var step func()
	step = func() {
		switch {
		case call.Streams && inv.results < 3 && !s.oneIn(3):
			inv.yield(true)
			c.node.later(s.randomDuration(0, 5*time.Millisecond), step)
		case c.failsCallNow():
			inv.fail(wamp.ErrTimeout, wamp.ErrTimeout)
		default:
			inv.yield(false)
		}
	}
	c.node.later(s.randomDuration(0, 20*time.Millisecond), step)
}

func (inv *simInvocation) yield(progressive bool) {
	m := &wamp.Message{Type: wamp.Yield, Payload: simPayload(inv.call.record.Number, inv.results)}
	inv.results++
	if !progressive {
		inv.answer(m, judge.Succeeded)
		return
	}
	if !inv.done {
		m.Request = inv.request
		m.Dict = simProgress
		inv.callee.client.conn.write(simMessage{bytes: encodeMessage(m)})
	}
}

func (inv *simInvocation) fail(uri, answer string) {
	if inv.done {
		return
	}
	if answer == judge.Declined {
		inv.callee.w.stats.Declined++
	}
	if uri != wamp.ErrCanceled {
		inv.callee.failures++
	}
	inv.answer(&wamp.Message{Type: wamp.Error, Of: wamp.Invocation, URI: uri}, answer)
}

// answer sends the final YIELD or the ERROR, unless the invocation is done.
func (inv *simInvocation) answer(m *wamp.Message, answer string) {
	if inv.done {
		return
	}
	inv.done = true
	m.Request = inv.request
	inv.callee.client.conn.write(simMessage{bytes: encodeMessage(m), read: func() { inv.end(answer) }})
}

// interrupt handles an INTERRUPT.
func (inv *simInvocation) interrupt(m *wamp.Message) {
	inv.callee.w.stats.Interrupted++
	if mode, _ := m.Dict.Str("mode"); mode == "kill" {
		inv.fail(wamp.ErrCanceled, "")
		return
	}
	inv.end("")
}

func (inv *simInvocation) end(answer string) {
	w := inv.callee.w
	inv.done = true
	if inv.record.End(w.elapsed(), answer) {
		w.judge.CheckInterrupted(inv.record, w.elapsed())
	}
}

// fillConnection makes the connection of a callee full for a while.
func (s *simSession) fillConnection(d time.Duration) {
	s.w.net.note("the connection of %v is full for %v", s, d)
	s.conn.fill(d)
}
