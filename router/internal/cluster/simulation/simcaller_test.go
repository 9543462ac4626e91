package simulation

import (
	"encoding/binary"
	"fmt"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// simCall is a call of a client. Its number is its index in simCluster.calls.
type simCall struct {
	w         *simCluster
	client    *simSession
	node      *simNode
	procedure *simProcedure
	uri       string
	record    judge.Call
	message   string // the text of the call's error, if it has failed
	// endless is true if the callee does not answer the call until it gets INTERRUPT.
	endless bool
	// follows is the registration that the caller requested right before the call, or nil.
	follows *simCallee

	// begun is when the dealer got the call. It is zero before that.
	begun time.Time
	// pauses is the number of pauses of the caller's router when the call began.
	pauses int
	// policy is the procedure's invocation policy at the caller's router when the call began.
	policy registry.Policy
	// pause is the duration of the call's latest simWaiter.
	pause time.Duration
	// waited is true if the call has been in a queue.
	waited  bool
	returns []simReturn
	// lost counts how often the dealer has resent the call after losing it.
	lost int
	// tried is true if the call's last delivery avoided callees that had declined the call.
	tried bool
}

// simReturn records that a call was refused and returned to the caller's router.
type simReturn struct {
	waiting.Refusal
	at time.Time
}

// simPayload returns the arguments of a call or a result: the number of the call, and that of the piece or result.
func simPayload(call, part int) wamp.Payload {
	const list, uint32Follows = 0x92, 0xce
	args := binary.BigEndian.AppendUint32([]byte{list, uint32Follows}, uint32(call))
	return wamp.Payload{Format: wamp.MessagePack, Args: append(args, byte(part))}
}

func callNumber(args []byte) int { return int(binary.BigEndian.Uint32(args[2:])) }

func partNumber(args []byte) int { return int(args[6]) }

func (w *simCluster) callOf(p wamp.Payload) *simCall { return w.calls[callNumber(p.Args)] }

func simDict(entries map[string]any) wamp.Dict { return wamp.MustDict(wamp.MessagePack, entries) }

var simProgress = simDict(map[string]any{"progress": true})

func (c *simCall) String() string {
	r := &c.record
	var b strings.Builder
	fmt.Fprintf(&b, "call %d of %v to %s, begun at %v", r.Number, c.client, c.uri, r.Life.From)
	add := func(when bool, format string, args ...any) {
		if when {
			fmt.Fprintf(&b, ", "+format, args...)
		}
	}
	add(r.Key != "", "key %s", r.Key)
	add(r.Pieces > 0, "%d further pieces", r.Pieces)
	add(r.Timeout > 0, "timeout %v", r.Timeout)
	add(c.waited, "waited")
	for _, back := range c.returns {
		add(true, "returned at %v by callee %d for reason %d", back.at.Sub(simEpoch), back.Callee, back.Reason)
	}
	add(c.lost > 0, "lost %d times", c.lost)
	add(r.CancelMode != "", "CANCEL %s at %v", r.CancelMode, r.CanceledAt)
	for _, inv := range r.Invocations {
		add(true, "%v (callee %d)", inv.Of, inv.Registration.Position)
	}
	add(r.Outcome != "", "answered at %v: %s %s", r.Life.To, r.Outcome, c.message)
	return b.String()
}

// isOverForCaller reports whether the caller has canceled the call, has left, or has its answer.
func (c *simCall) isOverForCaller() bool {
	return c.record.CancelMode != "" || c.record.Ended() != judge.Forever
}

// newCall returns a call without options.
func (s *simSession) newCall(p *simProcedure) *simCall {
	w := s.w
	c := &simCall{w: w, client: s, node: s.node, procedure: p, uri: p.randomURI(w.net)}
	c.record = judge.Call{Of: c, Number: len(w.calls), Caller: &s.record, Procedure: w.records[p], Life: judge.Since(w.elapsed())}
	if p.declared.Selection == registry.ByKey {
		c.record.Key = []string{"", "alice", "bob", "carol"}[w.net.random.IntN(4)]
	}
	w.calls = append(w.calls, c)
	w.stats.Calls++
	return c
}

// call sends a call, which may be progressive, have a timeout, or be canceled.
func (s *simSession) call(p *simProcedure) {
	net := s.w.net
	c := s.newCall(p)
	r := &c.record
	// Send no progressive calls if memory is tight: a session that is blocked on memory would delay the pieces that a callee awaits.
	if !s.w.tight && net.oneIn(20) {
		r.Pieces = 1 + net.random.IntN(3)
	}
	r.Streams = net.oneIn(20)
	mode := ""
	after := net.randomDuration(0, 15*time.Millisecond)
	switch {
	case net.oneIn(30):
		mode = []string{"kill", "killnowait", "skip"}[net.random.IntN(3)]
	case net.oneIn(60):
		r.Timeout = net.randomDuration(time.Millisecond, 300*time.Millisecond).Truncate(time.Millisecond)
	}
	if mode == "skip" && r.Pieces > 0 { // with the mode skip, the callee would wait forever for the remaining pieces
		mode = "kill"
	}
	if (r.Timeout > 0 || !s.w.tight && strings.HasPrefix(mode, "kill")) && net.oneIn(2) {
		c.endless = true
		after = net.randomDuration(0, 300*time.Millisecond)
	}
	request := c.send()
	if mode != "" {
		s.node.later(after, func() { c.cancel(request, mode) })
	}
}

// send sends the call and its pieces, and returns its request id.
func (c *simCall) send() wamp.ID {
	s := c.client
	r := &c.record
	m := &wamp.Message{Type: wamp.Call, Request: s.newRequest(), URI: c.uri, Payload: simPayload(r.Number, 0)}
	options := wamp.StartDict(wamp.MessagePack, nil)
	if r.Key != "" {
		options.Str("rkey", r.Key)
	}
	if r.Timeout > 0 {
		options.Uint("timeout", uint64(r.Timeout.Milliseconds()))
	}
	if r.Streams {
		options.Bool("receive_progress", true)
	}
	if r.Pieces > 0 {
		options.Bool("progress", true)
	}
	m.Dict = options.Dict()
	s.caller = true
	s.calls[m.Request] = c
	s.conn.write(simMessage{bytes: encodeMessage(m)})
	c.sendPiece(m.Request, 1)
	return m.Request
}

func (c *simCall) sendPiece(request wamp.ID, piece int) {
	if piece > c.record.Pieces {
		return
	}
	c.w.net.after(c.w.net.randomDuration(0, 5*time.Millisecond), func() {
		m := &wamp.Message{Type: wamp.Call, Request: request, URI: c.uri, Payload: simPayload(c.record.Number, piece)}
		if piece < c.record.Pieces {
			m.Dict = simProgress
		}
		c.client.conn.write(simMessage{bytes: encodeMessage(m), piece: true})
		c.sendPiece(request, piece+1)
	})
}

// begin records that the dealer has got the call or one of its pieces.
func (c *simCall) begin() {
	if !c.begun.IsZero() {
		return
	}
	c.w.net.note("%v makes call %d of %s", c.client, c.record.Number, c.uri)
	c.begun = c.w.net.now
	c.pauses = c.node.pauses
	c.policy = c.node.calleeList(c.procedure.uri).Invoke
	c.record.Life.From = c.w.elapsed()
}

func (c *simCall) cancel(request wamp.ID, mode string) {
	m := &wamp.Message{Type: wamp.Cancel, Request: request, Dict: simDict(map[string]any{"mode": mode})}
	c.client.conn.write(simMessage{bytes: encodeMessage(m), read: func() {
		if c.record.Outcome == "" {
			c.w.net.note("%v cancels call %d: %s", c.client, c.record.Number, mode)
			c.w.stats.GivenUp++
			c.record.CancelMode = mode
			c.record.CanceledAt = c.w.elapsed()
		}
	}})
}

// handleAnswer handles a RESULT, or the ERROR of a call.
func (s *simSession) handleAnswer(m *wamp.Message) {
	w := s.w
	c := s.calls[m.Request]
	outcome := m.URI
	if m.Type == wamp.Result {
		if w.callOf(m.Payload) != c {
			w.net.fail("P5: a caller got the result of another call: %v", c)
		}
		progressive, _ := m.Dict.Bool("progress")
		w.judge.Result(&c.record, partNumber(m.Payload.Args), progressive)
		if progressive {
			w.stats.Results++
			return
		}
		outcome = judge.Succeeded
	} else if args, _, _ := m.Payload.Decode(); len(args) > 0 {
		c.message = fmt.Sprint(args[0])
	}
	w.net.note("%v gets the answer to call %d: %s", s, c.record.Number, outcome)
	w.judge.Answered(&c.record, outcome, w.elapsed())
	w.judgeAnswer(c)
}

// noteQueued records that a call has had to wait in a queue.
func (w *simCluster) noteQueued(caller calls.Caller) {
	c := w.byCaller[caller]
	if !c.waited {
		w.stats.Waited++
	}
	c.waited = true
}

// recordReturnedCall records that a call has come back to its router.
func (w *simCluster) recordReturnedCall(caller calls.Caller, refusal waiting.Refusal) {
	c := w.byCaller[caller]
	w.net.note("call %d is back at %s: callee %d, reason %d", c.record.Number, c.node.id, refusal.Callee, refusal.Reason)
	w.stats.Returned++
	c.returns = append(c.returns, simReturn{refusal, w.net.now})
}
