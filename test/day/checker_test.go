package day

import (
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
)

func seconds(from, to float64) judge.Span {
	return judge.Span{From: time.Duration(from * float64(time.Second)), To: time.Duration(to * float64(time.Second))}
}

// stepFixture is a step from 0 to 100 s in which both jobs run and one front end has subscribed. Each test case adds operations to it.
type stepFixture struct {
	stepChecker
	ordersJob *operation
}

func newStepFixture() *stepFixture {
	s := &stepFixture{row: &Row{}, step: seconds(0, 100), exceptions: &exceptions{}, timed: true}
	s.exceptions.beginStep()
	s.add("front-1", seconds(0, 0), record{Kind: kindReady})
	s.add("stock-1", seconds(0, 200), record{Kind: kindJob, Term: 1})
	s.ordersJob = s.add("orders-1", seconds(0, 200), record{Kind: kindJob, Term: 1})
	return s
}

func (s *stepFixture) add(by string, life judge.Span, r record) *operation {
	o := &operation{record: r, by: by, life: life}
	s.operations = append(s.operations, o)
	return o
}

func (s *stepFixture) fail(uri string, life judge.Span, how outcome) *operation {
	how.Error = "wamp.error.canceled"
	return s.add("front-1", life, record{Kind: kindCall, ID: uri, URI: uri, Subject: "order", outcome: how})
}

func (s *stepFixture) execute(uri string, life judge.Span) {
	s.add("orders-1", life, record{Kind: kindHandler, URI: uri, Call: uri, Term: 1})
}

func (s *stepFixture) publish(deliveries int) *operation {
	for range deliveries {
		s.add("front-1", seconds(11, 11), record{Kind: kindEvent, URI: "news", Subject: "a"})
	}
	return s.add("orders-1", seconds(10, 11), record{Kind: kindPublication, URI: "news", Subject: "a"})
}

func (s *stepFixture) moveJob(gap judge.Span) {
	s.ordersJob.life.To = gap.From
	s.add("orders-2", judge.Since(gap.To), record{Kind: kindJob, Term: 2})
}

func (s *stepFixture) vacate(prefix string) {
	s.exceptions.addAbsence(prefix, 0).during = seconds(10, 20)
}

func (s *stepFixture) kill() *fault {
	f := s.exceptions.addFault(0, lostWith(orders))
	f.during = seconds(10, 11)
	return f
}

var notExecuted = outcome{NotExecuted: true}

func TestVerdict(t *testing.T) {
	for _, c := range []struct {
		name    string
		arrange func(*stepFixture)
		// want is part of the only violation, or empty if the step passes.
		want string
	}{
		{"an event arrives once", func(s *stepFixture) { s.publish(1) }, ""},
		{"an event is lost", func(s *stepFixture) { s.publish(0) }, "events are lost"},
		{"an event arrives twice", func(s *stepFixture) { s.publish(2) }, "2 times"},
		{"an event is lost with a router, without a gap notice", func(s *stepFixture) {
			s.kill().router = true
			s.publish(0)
		}, "events are lost"},
		{"an event is lost with a router, with a notice", func(s *stepFixture) {
			s.kill().router = true
			s.publish(0)
			s.add("front-1", seconds(20, 20), record{Kind: kindGap})
		}, ""},
		{"a call fails", func(s *stepFixture) { s.fail(uriRecent, seconds(10, 11), notExecuted) }, "1 failed"},
		{"a call finds no instance", func(s *stepFixture) {
			s.vacate(ordersPrefix)
			s.fail(uriRecent, seconds(10, 20), notExecuted)
		}, ""},
		{"a call finds no instance, and may have run", func(s *stepFixture) {
			s.vacate(ordersPrefix)
			s.fail(uriRecent, seconds(10, 20), outcome{})
		}, "1 failed"},
		{"a call is delivered just before its timeout", func(s *stepFixture) {
			s.vacate(ordersPrefix)
			s.fail(uriRecent, seconds(10, 20), outcome{}).Error = errTimeout
			s.execute(uriRecent, seconds(19.9, 20))
		}, ""},
		{"a call is delivered early, and times out", func(s *stepFixture) {
			s.vacate(ordersPrefix)
			s.fail(uriRecent, seconds(10, 20), outcome{}).Error = errTimeout
			s.execute(uriRecent, seconds(12, 20))
		}, "1 failed"},
		{"a call fails after the instance is back", func(s *stepFixture) {
			s.vacate(ordersPrefix)
			s.fail(uriRecent, seconds(21, 22), notExecuted)
		}, "1 failed"},
		{"a call that was not executed has run", func(s *stepFixture) {
			s.vacate(ordersPrefix)
			s.fail(uriRecent, seconds(10, 20), notExecuted)
			s.execute(uriRecent, seconds(10, 11))
		}, "a handler got it"},
		{"a nested call finds no instance", func(s *stepFixture) {
			s.vacate(stockPrefix)
			s.fail(uriPlace, seconds(10, 20), outcome{})
			s.fail(uriReserve, seconds(10, 20), notExecuted)
		}, ""},
		{"a nested call times out at starved routers", func(s *stepFixture) {
			s.exceptions.addFault(0, ranOutOfTime).during = seconds(10, 20)
			s.fail(uriPlace, seconds(10, 20), outcome{}).Error = errRuntime
			s.fail(uriReserve, seconds(10, 20), notExecuted).Error = errTimeout
		}, ""},
		{"a handler fails by itself at starved routers", func(s *stepFixture) {
			s.exceptions.addFault(0, ranOutOfTime).during = seconds(10, 20)
			s.fail(uriPlace, seconds(10, 20), outcome{}).Error = errRuntime
		}, "1 failed"},
		{"a call runs twice", func(s *stepFixture) {
			s.add("front-1", seconds(10, 13), record{Kind: kindCall, ID: uriPlace, URI: uriPlace})
			s.execute(uriPlace, seconds(10, 11))
			s.execute(uriPlace, seconds(12, 13))
		}, "executed 2 times"},
		{"a call is lost with its instance", func(s *stepFixture) {
			s.kill()
			s.fail(uriPlace, seconds(9, 11), outcome{})
		}, ""},
		{"an idempotent call is lost with its instance", func(s *stepFixture) {
			s.kill()
			s.fail(uriRecent, seconds(9, 11), outcome{}).Idempotent = true
		}, "1 failed"},
		{"a take-over is slow", func(s *stepFixture) {
			s.exceptions.wait = leaseTakeOver
			s.add("front-1", seconds(10, 19), record{Kind: kindCall, URI: uriPlace})
		}, "waited 9.0 s"},
		{"a stream outlasts finishWithin", func(s *stepFixture) {
			s.exceptions.allowDeadline(10 * time.Second)
			s.fail(uriWatch, seconds(0, 30), outcome{Text: "finishWithin has passed"})
		}, ""},
		{"a stream is ended early", func(s *stepFixture) {
			s.exceptions.allowDeadline(10 * time.Second)
			s.fail(uriWatch, seconds(0, 15), outcome{Text: "finishWithin has passed"})
		}, "1 failed"},
		{"a stream is ended without a reason", func(s *stepFixture) {
			s.exceptions.allowDeadline(10 * time.Second)
			s.fail(uriWatch, seconds(0, 30), outcome{})
		}, "1 failed"},
		{"a handover ends a stream as declared", func(s *stepFixture) {
			s.exceptions.allowDeadline(10 * time.Second)
			s.fail(uriWatch, seconds(0, 10), outcome{Text: "duringHandover: End"})
		}, ""},
		{"a stream is ended without a handover", func(s *stepFixture) {
			s.fail(uriWatch, seconds(0, 10), outcome{Text: "duringHandover: End"})
		}, "1 failed"},
		{"a download lacks parts", func(s *stepFixture) {
			s.add("front-1", seconds(10, 11), record{Kind: kindStream, URI: uriCatalog, Parts: 3})
		}, "3 of 64 parts"},
		{"a job moves without a cause", func(s *stepFixture) { s.moveJob(seconds(10, 10.1)) }, "nothing in this step"},
		{"a job pauses for too long", func(s *stepFixture) {
			s.exceptions.allowJobPause(orders, longestPause)
			s.moveJob(seconds(10, 30))
		}, "ran nowhere for 20.0 s"},
		{"a term changes under a call", func(s *stepFixture) {
			s.exceptions.allowJobPause(orders, longestPause)
			s.execute(uriPlace, seconds(5, 20))
			s.moveJob(seconds(10, 11))
		}, "P8 (open call)"},
		{"a report finishes beside the successor", func(s *stepFixture) {
			s.exceptions.allowJobPause(orders, longestPause)
			s.execute(uriReport, seconds(5, 20))
			s.moveJob(seconds(10, 11))
		}, ""},
		{"two jobs run", func(s *stepFixture) { s.moveJob(seconds(11, 10)) }, "P8 (two leases)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newStepFixture()
			c.arrange(s)
			s.checkAll()
			got := s.row.Violations
			if c.want == "" && len(got) > 0 || c.want != "" && (len(got) != 1 || !strings.Contains(got[0], c.want)) {
				t.Errorf("Violations = %q, want %q", got, c.want)
			}
		})
	}
}

func TestRegressions(t *testing.T) {
	for _, c := range []struct {
		name        string
		before, now Row
		want        int
	}{
		{"the first failed call", Row{}, Row{Failed: 1}, 1},
		{"the same call fails with another error", Row{Failed: 1, Excused: 1}, Row{Failed: 1}, 0},
		{"an outage fails one more call", Row{Failed: 40}, Row{Failed: 41}, 0},
		{"an outage is twice as long", Row{Failed: 40, Excused: 40}, Row{Failed: 80, Excused: 80}, 1},
		{"a step is missing", Row{Step: "a"}, Row{Step: "b"}, 1},
	} {
		if got := Regressions([]Row{c.before}, []Row{c.now}); len(got) != c.want {
			t.Errorf("%s: Regressions() = %q, want %d entries", c.name, got, c.want)
		}
	}
}
