package judge

import (
	"errors"
	"slices"
	"testing"
	"time"
)

const ms = time.Millisecond

// scenario builds a history with one caller, and passes it to a Judge. Each event takes a millisecond.
type scenario struct {
	Judge
	now    time.Duration
	caller Session
	p      *Procedure
	calls  []*Call
	broken []string
}

func (s *scenario) tick() time.Duration {
	s.now += ms
	return s.now
}

func (s *scenario) wait(d time.Duration) { s.now += d }

func (s *scenario) register(p *Procedure, callee *Session) *Registration {
	r := &Registration{Callee: callee, Procedure: p, Position: uint64(len(p.Registrations)), Life: Since(s.tick())}
	p.Registrations = append(p.Registrations, r)
	s.CheckSingle(r)
	return r
}

func (s *scenario) callee() *Registration { return s.register(s.p, &Session{}) }

func (s *scenario) call() *Call {
	c := &Call{Number: len(s.calls), Caller: &s.caller, Procedure: s.p, Life: Since(s.tick())}
	s.calls = append(s.calls, c)
	return c
}

func (s *scenario) keyed(key string) *Call {
	c := s.call()
	c.Key = key
	return c
}

func (s *scenario) invoke(c *Call, r *Registration) *Invocation { return s.Invoked(c, r, s.tick()) }

func (s *scenario) answer(c *Call, outcome string) { s.Answered(c, outcome, s.tick()) }

func (s *scenario) complete(inv *Invocation) {
	inv.End(s.tick(), Succeeded)
	s.answer(inv.Call, Succeeded)
}

func (s *scenario) serve(c *Call, r *Registration) { s.complete(s.invoke(c, r)) }

func (s *scenario) cancel(c *Call, mode string) {
	c.CancelMode = mode
	c.CanceledAt = s.tick()
}

func always[A any](A) bool { return true }

func alwaysFor[A, B any](A, B) bool { return true }

func unreachable(s *scenario) { s.Unreachable = func(*Call, *Registration, Span) bool { return true } }

func delayed(s *scenario) { s.Delayed = func(Span, ...*Session) bool { return true } }

func swapped(s *scenario) {
	r := s.callee()
	first := s.call()
	s.serve(s.call(), r)
	s.serve(first, r)
}

// brokenHistories each break one rule. excuse, if it is not nil, sets the exception that makes the history valid.
var brokenHistories = []struct {
	name   string
	want   string
	build  func(*scenario)
	excuse func(*scenario)
}{
	{"a call after UNREGISTERED", "P1 unregistered", func(s *scenario) {
		r := s.callee()
		r.Unregistered = true
		s.serve(s.call(), r)
	}, nil},
	{"a registered callee is not found", "P1 " + NoSuchProcedure, func(s *scenario) {
		s.callee()
		s.answer(s.call(), NoSuchProcedure)
	}, unreachable},
	{"no callee is found although one replaced the other", "P1 " + NoSuchProcedure, func(s *scenario) {
		old := s.callee()
		s.wait(time.Second)
		c := s.call()
		s.callee()
		s.wait(time.Second)
		old.Life.To = s.tick()
		s.answer(c, NoSuchProcedure)
	}, unreachable},
	{"a call is not held", "P1 " + NoSuchProcedure, func(s *scenario) {
		s.p.Hold = time.Second
		c := s.call()
		s.wait(950 * ms)
		s.answer(c, NoSuchProcedure)
	}, func(s *scenario) { s.Drift = 0.1 }},
	{"a frozen worker gets a new call", "P2 frozen", func(s *scenario) {
		s.p.Invoke = "roundrobin"
		frozen := s.callee()
		s.callee()
		frozen.Callee.Frozen = Span{From: s.now, To: s.now + time.Minute}
		s.wait(4 * time.Second)
		s.serve(s.call(), frozen)
	}, unreachable},
	{"the first callee is passed over", "P3 policy", func(s *scenario) {
		s.p.Invoke = "first"
		s.callee()
		second := s.callee()
		s.serve(s.call(), second)
	}, func(s *scenario) { s.Avoided = alwaysFor }},
	{"the last callee is passed over", "P3 policy", func(s *scenario) {
		s.p.Invoke = "last"
		first := s.callee()
		s.callee()
		s.serve(s.call(), first)
	}, unreachable},
	{"a call that was declined and then lost passes over the first callee", "P3 policy", func(s *scenario) {
		s.p.Invoke = "first"
		s.p.Idempotent = true
		s.InvocationLost = always
		first := s.callee()
		second := s.callee()
		c := s.call()
		s.invoke(c, first).End(s.tick(), Declined)
		s.invoke(c, second).End(s.tick(), "")
		s.serve(c, second)
	}, unreachable},
	{"two callees register with the policy single", "P3 single", func(s *scenario) {
		s.p.Invoke = "single"
		s.callee()
		s.callee()
	}, func(s *scenario) { s.Apart = alwaysFor }},
	{"calls with one key go to different callees", "P3 key", func(s *scenario) {
		s.p.ByKey = true
		s.serve(s.keyed("alice"), s.callee())
		s.serve(s.keyed("alice"), s.callee())
	}, func(s *scenario) { s.CalleesChanged = alwaysFor }},
	{"a call after the session has closed", "P4 closed", func(s *scenario) {
		r := s.callee()
		r.Callee.Ended = s.tick()
		s.serve(s.call(), r)
	}, nil},
	{"a standby does not take over", "P4 " + NoAvailableCallee, func(s *scenario) {
		s.callee()
		s.answer(s.call(), NoAvailableCallee)
	}, func(s *scenario) { s.NoRoute = always }},
	{"a declined call is not offered to the other callee", "P4 " + NoAvailableCallee, func(s *scenario) {
		s.callee()
		s.wait(time.Second)
		c := s.call()
		s.invoke(c, s.callee()).End(s.tick(), Declined)
		s.answer(c, NoAvailableCallee)
	}, unreachable},
	{"no answer", "P5 unanswered", func(s *scenario) { s.call() }, func(s *scenario) { s.CallerLost = always }},
	{"two answers", "P5 answers", func(s *scenario) {
		c := s.call()
		s.serve(c, s.callee())
		s.answer(c, Canceled)
	}, nil},
	{"a result after the answer", "P5 answers", func(s *scenario) {
		c := s.call()
		s.serve(c, s.callee())
		s.Result(c, 0, true)
	}, nil},
	{"a result that no callee gave", "P5 ok", func(s *scenario) { s.answer(s.call(), Succeeded) }, nil},
	{"a call is lost without a fault", "P5 " + Canceled, func(s *scenario) { s.answer(s.call(), Canceled) }, func(s *scenario) { s.CallLost = always }},
	{"a lost idempotent call is not sent again", "P5 " + Canceled, func(s *scenario) {
		s.p.Idempotent = true
		s.CallLost = always
		s.callee()
		s.answer(s.call(), Canceled)
	}, func(s *scenario) { s.GivenUp = always }},
	{"an early timeout", "P5 " + TimedOut, func(s *scenario) {
		c := s.call()
		c.Timeout = time.Second
		s.answer(c, TimedOut)
	}, nil},
	{"a late timeout", "P5 slow timeout", func(s *scenario) {
		c := s.call()
		c.Timeout = time.Second
		s.wait(2 * time.Second)
		s.answer(c, TimedOut)
	}, func(s *scenario) { s.Throttled = always }},
	{"a late cancellation", "P5 slow cancel", func(s *scenario) {
		c := s.call()
		s.cancel(c, "kill")
		s.wait(time.Second)
		s.answer(c, Canceled)
	}, delayed},
	{"a late answer", "P5 slow answer", func(s *scenario) {
		c := s.call()
		s.invoke(c, s.callee()).End(s.tick(), Succeeded)
		s.wait(time.Second)
		s.answer(c, Succeeded)
	}, delayed},
	{"no INTERRUPT", "P5 no interrupt", func(s *scenario) {
		c := s.call()
		s.invoke(c, s.callee())
		s.cancel(c, "killnowait")
		s.answer(c, Canceled)
		s.wait(time.Second)
	}, delayed},
	{"two deliveries", "P5 twice", func(s *scenario) {
		s.InvocationLost = always
		c := s.call()
		s.invoke(c, s.callee()).End(s.tick(), "")
		s.serve(c, s.callee())
	}, func(s *scenario) { s.p.Idempotent = true }},
	{"two deliveries of an idempotent call without a loss", "P5 twice", func(s *scenario) {
		s.p.Idempotent = true
		c := s.call()
		s.invoke(c, s.callee()).End(s.tick(), "")
		s.serve(c, s.callee())
	}, func(s *scenario) { s.InvocationLost = always }},
	{"more invocations than the concurrency", "P5 concurrency", func(s *scenario) {
		r := s.callee()
		r.Concurrency = 1
		first := s.invoke(s.call(), r)
		s.serve(s.call(), r)
		s.complete(first)
	}, nil},
	{"a refusal outside of a minority", "P6 " + Unavailable, func(s *scenario) { s.answer(s.call(), Unavailable) }, func(s *scenario) { s.Refused = always }},
	{"calls are swapped", "P7 order", swapped, func(s *scenario) { s.Redirected = alwaysFor }},
	{"calls that waited in one queue are swapped", "P7 order", func(s *scenario) {
		s.Waited = alwaysFor
		swapped(s)
	}, func(s *scenario) { s.OrderGivenUp = func(*Invocation, *Call) bool { return true } }},
	{"calls of two procedures of a callee are swapped", "P7 order", func(s *scenario) {
		r := s.callee()
		first := s.call()
		s.p = &Procedure{URI: "other"}
		s.serve(s.call(), s.register(s.p, r.Callee))
		s.serve(first, r)
	}, func(s *scenario) { s.Waited = alwaysFor }},
	{"a piece is missing", "P7 pieces", func(s *scenario) {
		c := s.call()
		c.Pieces = 2
		inv := s.invoke(c, s.callee())
		s.Piece(inv, 0, true)
		s.Piece(inv, 2, false)
		s.complete(inv)
	}, nil},
	{"a progressive result is missing", "P7 result", func(s *scenario) {
		c := s.call()
		inv := s.invoke(c, s.callee())
		s.Result(c, 0, true)
		s.Result(c, 2, false)
		s.complete(inv)
	}, nil},
}

// brokenRules builds a history from parts, and returns the rules that it breaks.
func brokenRules(parts ...func(*scenario)) []string {
	s := &scenario{p: &Procedure{URI: "com.example.add", Invoke: "roundrobin"}}
	s.Slack = 100 * ms
	s.Report = func(v Violation) { s.broken = append(s.broken, v.Promise+" "+v.Rule) }
	for _, build := range parts {
		build(s)
	}
	for _, c := range s.calls {
		s.CheckCall(c, s.now)
	}
	return s.broken
}

func TestBrokenHistories(t *testing.T) {
	for _, test := range brokenHistories {
		t.Run(test.name, func(t *testing.T) {
			if got := brokenRules(test.build); !slices.Equal(got, []string{test.want}) {
				t.Errorf("broken rules = %q, want %q", got, test.want)
			}
			if test.excuse == nil {
				return
			}
			if got := brokenRules(test.excuse, test.build); len(got) > 0 {
				t.Errorf("with its exception: got %q, want no violation", got)
			}
		})
	}
}

func TestRightHistory(t *testing.T) {
	got := brokenRules(func(s *scenario) {
		s.answer(s.call(), NoSuchProcedure)
		s.p.Invoke = "first"
		first := s.callee()
		second := s.callee()
		declined := s.call()
		s.invoke(declined, first).End(s.tick(), Declined)
		skipped := s.call()
		s.invoke(skipped, first)
		s.cancel(skipped, "skip")
		s.answer(skipped, Canceled)
		first.Life.To = s.tick()
		s.serve(s.call(), second)
		s.serve(declined, second)
		s.wait(time.Second)
	})
	if len(got) > 0 {
		t.Errorf("got %q, want no violation", got)
	}
}

func TestTerms(t *testing.T) {
	type active = Activation[string]
	var terms Terms[string]
	for i, step := range []struct {
		name   string
		active []active
		want   string
	}{
		{"billing", nil, ""},
		{"billing", []active{{"a", 5}, {"a", 5}}, ""},
		{"billing", []active{{"b", 7}}, ""},
		{"mail", []active{{"a", 1}}, ""},
		{"billing", []active{{"a", 5}}, "term"},
		{"billing", []active{{"a", 7}}, "term"},
		{"billing", []active{{"b", 7}, {"a", 8}}, "exclusive"},
		{"audit", []active{{"", 0}}, "term"},
	} {
		violation, _ := errors.AsType[Violation](terms.Observe(step.name, step.active...))
		if violation.Rule != step.want {
			t.Errorf("step %d: got %q, want %q", i, violation.Rule, step.want)
		}
	}
	if terms.Count != 3 {
		t.Errorf("got %d terms, want 3", terms.Count)
	}
}

func TestCheckLease(t *testing.T) {
	if CheckLease("b", "a", time.Second) == nil {
		t.Error("a callee is active during the lease of another one, and that is not reported")
	}
	if err := errors.Join(CheckLease("a", "a", time.Second), CheckLease("b", "a", 0)); err != nil {
		t.Error(err)
	}
}
