package oracle

import (
	"fmt"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// succeeded and failed are the outcomes of a call that its callee has answered.
	succeeded = judge.Succeeded
	failed    = "app.error"

	pieceEvery = 50 * ms
)

// call records what the clients saw of one call of a job. A nested job is called once for each delivery of its parent.
type call struct {
	*job
	record      *judge.Call
	id          int
	from        *session
	named       *session // the addressed callee, or nil
	life        span     // the time from CALL to its answer
	canceled    time.Duration
	outcome     string
	message     string
	invocations []*invocation
}

// invocation is one delivery of a call. It lasts until the callee answers, is interrupted or leaves.
type invocation struct {
	*registration
	seen    *judge.Invocation
	call    *call
	request wamp.ID
	life    span
	results int
	answer  string // empty if the work was not completed
}

// ended returns when the caller stopped waiting.
func (c *call) ended() time.Duration { return min(c.life.to, c.from.life.to) }

func (c *call) String() string {
	text := fmt.Sprintf("call %d of %v to %s, sent %v", c.id, c.from, c.procedure.uri, c.life.from)
	if c.overHTTP {
		text += " over HTTP"
	}
	if c.key != "" {
		text += ", key " + c.key
	}
	if c.named != nil {
		text += fmt.Sprint(", for ", c.named)
	}
	if c.pieces > 0 || c.stream > 0 {
		text += ", progressive"
	}
	if c.timeout > 0 {
		text += fmt.Sprint(", timeout ", c.timeout)
	}
	if c.canceled != forever {
		text += fmt.Sprintf(", CANCEL %s %v", c.mode, c.canceled)
	}
	for _, inv := range c.invocations {
		text += fmt.Sprintf(", at %v %v-%v %s", inv.callee, inv.life.from, inv.life.to, inv.answer)
	}
	if c.outcome != "" {
		text += fmt.Sprintf(", answered %v: %s %s", c.life.to, c.outcome, c.message)
	}
	if !c.from.open() {
		text += fmt.Sprint(", session ended ", c.from.life.to)
	}
	return text
}

// newCall returns the record of a new call of job j from this session.
func (s *session) newCall(j *job) *call {
	r := s.run
	c := &call{job: j, id: len(r.calls), from: s, life: span{r.now(), forever}, canceled: forever}
	c.record = &judge.Call{
		Of: c, Number: c.id, Caller: &s.record, Procedure: r.recordOf(j.procedure), Key: j.key,
		Pieces: j.pieces, Streams: j.stream > 0, Life: judge.Since(r.now()),
	}
	if j.deadline() != forever {
		c.record.Timeout = j.deadline()
	}
	return c
}

// call sends the CALL of a job. If the function then is not nil, it runs after the answer.
func (s *session) call(j *job, then func()) {
	r := s.run
	c := s.newCall(j)
	options := j.options(r.timeoutUnit())
	if j.addressee != nil {
		c.named = s.addresseeOf(j)
		if c.named == nil {
			return
		}
		c.record.Addressee = &c.named.record
		options[wampext.CalleeOption] = uint64(c.named.id)
	}
	r.calls, r.lastEvent = append(r.calls, c), r.now()
	m := &wamp.Message{Type: wamp.Call, URI: j.uri(), Dict: s.dict(options), Payload: s.payload(uint64(c.id), 0, j.size)}
	s.ask(m, func(m *wamp.Message, args []any) {
		if c.receive(m, args); c.outcome != "" && then != nil {
			then()
		}
	})
	request := m.Request
	s.sendPieces(c, request, 1)
	if j.cancel > 0 {
		r.after(j.cancel, func() {
			if c.ended() == forever {
				c.canceled, r.lastEvent = r.now(), r.now()
				c.record.CancelMode = j.mode
				c.record.CanceledAt = r.now()
				s.send(&wamp.Message{Type: wamp.Cancel, Request: request, Dict: s.dict(map[string]any{"mode": j.mode})})
			}
		})
	}
}

// sendPieces sends the remaining pieces of a progressive call, starting at the given piece. Each piece starts the timer
// of the next, because timers that expire during a stall run in any order.
func (s *session) sendPieces(c *call, request wamp.ID, piece int) {
	if piece > c.pieces {
		return
	}
	s.run.after(pieceEvery, func() {
		s.send(&wamp.Message{
			Type: wamp.Call, Request: request, URI: c.uri(),
			Dict: s.dict(map[string]any{"progress": piece < c.pieces}), Payload: s.payload(uint64(c.id), piece, c.size),
		})
		s.sendPieces(c, request, piece+1)
	})
}

func (j *job) options(timeoutUnit time.Duration) map[string]any {
	options := map[string]any{}
	if j.key != "" {
		options["rkey"] = j.key
	}
	if j.timeout > 0 {
		options["timeout"] = int64(j.timeout / timeoutUnit)
	}
	if j.pieces > 0 {
		options["progress"] = true
	}
	if j.stream > 0 {
		options["receive_progress"] = true
	}
	return options
}

func (c *call) receive(m *wamp.Message, args []any) {
	r := c.from.run
	progress, _ := m.Dict.Bool("progress")
	if m.Type == wamp.Result {
		if number(args[0]) != c.id {
			r.failf("result", "a result of call %v arrived: %v", args[0], c)
		}
		if !progress && len(args[2].(string)) != c.answerSize {
			r.failf("result", "the result has the wrong content: %v", c)
		}
		r.rules.Result(c.record, number(args[1]), progress)
	}
	if progress {
		return
	}
	c.life.to, c.outcome, r.lastEvent = r.now(), succeeded, r.now()
	if m.Type == wamp.Error {
		c.outcome, c.message = strings.Clone(m.URI), fmt.Sprintf("%.1000s", fmt.Sprint(args))
		c.outcome = c.standardOutcome()
	}
	if c.outcome == wamp.ErrTimeout && wampext.IsNotExecuted(m.Payload) {
		c.checkRefusal()
	}
	r.rules.Answered(c.record, c.outcome, r.now())
}

func (s *session) invoked(m *wamp.Message, args []any) {
	r := s.run
	c, piece, inv := r.calls[number(args[0])], number(args[1]), s.invocations[m.Request]
	if inv == nil {
		reg := s.registrations[m.ID]
		if reg == nil || reg.procedure != c.procedure {
			r.failf("protocol", "%v is not registered for %v", s, c)
			return
		}
		if int(m.Request) != len(s.invocations)+1 {
			r.failf("protocol", "%v got the id %d after %d invocations, want consecutive ids", s, m.Request, len(s.invocations))
		}
		inv = &invocation{registration: reg, call: c, request: m.Request, life: span{r.now(), forever}}
		inv.checkDetails(m.Dict)
		inv.begin()
	}
	more, _ := m.Dict.Bool("progress")
	if inv.call != c || len(args[2].(string)) != c.size {
		r.failf("pieces", "piece %d has the wrong content: %v", piece, c)
	}
	r.rules.Piece(inv.seen, piece, more)
	if !more {
		inv.work()
	}
}

func (inv *invocation) checkDetails(details wamp.Dict) {
	c, r := inv.call, inv.callee.run
	if uri, _ := details.Str("procedure"); c.procedure.match() != "" && uri != c.uri() {
		r.failf("details", "Details.procedure = %q, want the called URI: %v", uri, c)
	}
	caller, _ := details.Uint("caller")
	if c.procedure.discloses && !c.overHTTP && wamp.ID(caller) != c.from.id {
		r.failf("details", "Details.caller = %d, want the caller's session: %v", caller, c)
	}
}

func (inv *invocation) begin() {
	s, r := inv.callee, inv.callee.run
	s.invocations[inv.request], r.lastEvent = inv, r.now()
	inv.call.invocations, r.invocations = append(inv.call.invocations, inv), append(r.invocations, inv)
	if !inv.call.overHTTP { // An HTTP caller causes no on_join or on_leave event.
		s.checkRoster(inv.call.from, "a call")
	}
	inv.seen = r.rules.Invoked(inv.call.record, inv.record, r.now())
	inv.open++
	// Restart the callee's idle time: the router may still count calls whose answers are in transit against the limit.
	if inv.procedure.concurrency > 0 {
		inv.roomSince = r.now()
	}
	if inv.open == inv.procedure.concurrency {
		inv.roomSince = forever
	}
}

func (inv *invocation) work() {
	s, c := inv.callee, inv.call
	if len(c.invocations) <= c.declines {
		inv.end(judge.Declined)
		s.send(&wamp.Message{Type: wamp.Error, Of: wamp.Invocation, Request: inv.request, URI: wamp.ErrUnavailable})
		return
	}
	if c.stream > 0 {
		inv.progress()
	}
	if c.work == forever {
		return
	}
	s.run.after(c.work, func() {
		if c.nested != nil && inv.life.to == forever {
			s.call(c.nested, inv.complete)
		} else {
			inv.complete()
		}
	})
}

// maxResults limits the results of a stream that is never interrupted.
const maxResults = 120

func (inv *invocation) progress() {
	if s := inv.callee; inv.life.to == forever && inv.results < maxResults {
		s.send(&wamp.Message{
			Type: wamp.Yield, Request: inv.request, Dict: s.dict(map[string]any{"progress": true}),
			Payload: s.payload(uint64(inv.call.id), inv.results, inv.call.stream),
		})
		inv.results++
		s.run.after(pieceEvery, inv.progress)
	}
}

func (inv *invocation) complete() {
	switch s := inv.callee; {
	case inv.life.to != forever:
	case inv.call.fails:
		inv.end(failed)
		payload := s.payload(uint64(inv.call.id), inv.results, inv.call.answerSize)
		s.send(&wamp.Message{Type: wamp.Error, Of: wamp.Invocation, Request: inv.request, URI: failed, Payload: payload})
	default:
		inv.end(succeeded)
		s.send(&wamp.Message{Type: wamp.Yield, Request: inv.request, Payload: s.payload(uint64(inv.call.id), inv.results, inv.call.answerSize)})
	}
}

func (s *session) interrupted(m *wamp.Message) {
	inv := s.invocations[m.Request]
	if inv == nil {
		s.run.failf("protocol", "%v got INTERRUPT for %d, which it never had", s, m.Request)
	} else if mode, _ := m.Dict.Str("mode"); inv.end("") && mode == "kill" {
		s.send(&wamp.Message{Type: wamp.Error, Of: wamp.Invocation, Request: m.Request, URI: wamp.ErrCanceled})
	}
}

// end records the end of the invocation. It returns false if the invocation had already ended.
func (inv *invocation) end(answer string) bool {
	r := inv.callee.run
	if !inv.seen.End(r.now(), answer) {
		return false
	}
	inv.answer = answer
	inv.open--
	inv.life.to, inv.roomSince, r.lastEvent = r.now(), min(inv.roomSince, r.now()), r.now()
	return true
}
