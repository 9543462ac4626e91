package waiting

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
)

var queues = map[string]*callsettings.Queue{
	"none":    nil,
	"empty":   {Timeout: callsettings.Unbounded},
	"0s":      {},
	"1s":      {Timeout: time.Second},
	"fair":    {Timeout: callsettings.Unbounded, Fairness: v1alpha1.QueueFairness{By: v1alpha1.FlowBySession}},
	"time":    {Timeout: callsettings.Unbounded, Fairness: v1alpha1.QueueFairness{By: v1alpha1.FlowBySession}, SharesTime: true},
	"fair-1s": {Timeout: time.Second, Fairness: v1alpha1.QueueFairness{By: v1alpha1.FlowBySession}},
}

// Each script is a list of commands for pool.do. After "=>" come the calls that the command should cause to be sent, or to be
// refused if they are marked with "!". The first letter of a call's name identifies its caller.
func TestScenarios(t *testing.T) {
	for _, test := range []struct{ name, queue, script string }{
		{"the oldest call goes first", "none", "register; call a1 a2 b1; free 0 2 => a1 a2; free 0 1 => b1"},
		{"any callee takes the next call", "none", "register; register; call a1 a2; free 1 1 => a1; free 0 1 => a2"},
		{"calls wait for the first callee", "none", "call a1 b1; wait 5s; register; free 0 2 => a1 b1"},
		{"a lost call goes before the others", "none", "register; call a1; resend b1; free 0 2 => b1 a1"},
		{"a key delays no other call", "none", "register; register; key 0 a1; call b1; free 1 2 => b1; free 0 1 => a1"},
		{"a canceled call is skipped", "none", "register; call a1 a2; cancel a1; free 0 2 => a2"},
		{"no call is refused by default", "none", "register; within 2s a1; wait 5s; free 0 1 => a1"},

		{"each call has its own queue timeout", "1s", "register; call a1; wait 300ms; call a2; wait 699ms; wait 1ms => !a1; wait 300ms => !a2"},
		{"a call waits at most half of its own timeout", "1s", "register; call a1; within 400ms b1; wait 199ms; wait 1ms => !b1; free 0 1 => a1"},
		{"half of the call's timeout applies without queue.timeout", "empty", "register; call a1; within 6s b1; wait 2999ms; wait 1ms => !b1; wait 9s; free 0 1 => a1"},
		{"a zero queue timeout refuses at once", "0s", "register; call a1 => !a1"},
		{"no refusal beside an idle callee", "0s", "register; register; free 1 1; call a1 => a1; call a2 => !a2"},
		{"the hold does not count toward the queue timeout", "1s", "call a1; wait 5s; register; wait 999ms; wait 1ms => !a1"},
		{"a pause does not count toward the queue timeout", "1s", "register; call a1; wait 600ms; pause 0; wait 5s; resume 0; wait 399ms; wait 1ms => !a1"},
		{"a pause stops the queue timeout only for the paused callee's keys", "1s", "register; register; key 0 a1; key 1 b1; pause 0; wait 3s => !b1; free 0 1 => a1"},
		{"a full connection does not count toward the queue timeout", "1s", "register; stall 0; call a1; wait 5s; free 0 1 => a1"},
		{"a new callee does not restart the queue timeout", "1s", "register; key 0 a1; call b1; wait 600ms; register; cancel b1; wait 400ms => !a1"},
		{"a resent call is exempt from the queue timeout", "1s", "register; resend a1; call b1; wait 5s => !b1; free 0 1 => a1"},
		{"an arbiter that does not confirm its limit delays the refusal", "1s", "register; mute 0; call a1; wait 1249ms; wait 1ms => !a1"},
		{"queue is added", "none", "register; call a1; wait 5s; declare 1s; wait 999ms; wait 1ms => !a1"},
		{"queue is removed", "1s", "register; call a1; declare none; wait 5s; free 0 1 => a1"},

		{"flows take turns", "fair", "register; call a1 a2 a3 b1 b2 c1; free 0 6 => a1 b1 c1 a2 b2 a3"},
		{"a new flow waits one round", "fair", "register; call a1 a2 b1 b2; free 0 1 => a1; call c1; free 0 4 => b1 a2 c1 b2"},
		{"turns span the callees", "fair", "register; register; call a1 a2 b1; free 0 1 => a1; free 1 1 => b1; free 1 1 => a2"},
		{"a flow keeps its order across sub-queues", "fair", "register; register; call a1 a2; key 0 a3; call b1 b2; free 0 5 => a1 b1 a2 b2 a3"},
		{"held calls take turns", "fair", "call a1 a2 b1; register; free 0 3 => a1 b1 a2"},
		{"a lost call needs no turn", "fair", "register; call a1 b1; resend c1; free 0 3 => c1 a1 b1"},
		{"a refusal costs no turn", "fair-1s", "register; call a1; wait 500ms; call b1 a2; wait 500ms => !a1; free 0 2 => a2 b1"},
		{"fairness is added", "none", "register; call a1 a2; declare fair; call a3 b1; free 0 4 => a1 b1 a2 a3"},
		{"fairness is removed", "fair", "register; call a1 a2 b1; declare empty; free 0 3 => a1 a2 b1"},

		{"flows get equal places", "time", "register; call a1 a2 a3; free 0 2 => a1 a2; call b1 b2; free 0 3 => b1 b2 a3"},
		{"quick calls make up for a slow one", "time",
			"register; call a1 a2 b1 b2 b3; free 0 1 => a1; end 3s a1 => b1; end 2s b1 => b2; end 2s b2 => a2; end 1s a2 => b3"},
		{"a flow's usage outlasts its calls", "time",
			"register; call a1 b1 b2; free 0 1 => a1; end 9s a1 => b1; call a2; end 1s b1 => b2; end 1s b2 => a2"},
		{"an idle flow saves up no time", "time",
			"register; call a1 a2 a3; free 0 1 => a1; end 9s a1 => a2; call b1 b2; end 1s a2 => b1; end 2s b1 => a3; end 1s a3 => b2"},
		{"new flows starve no old one", "time",
			"register; call a1 a2 b1; free 0 1 => a1; end 1s a1 => b1; call c1; end 2s b1 => c1; call d1; end 2s c1 => a2; end 1s a2 => d1"},
		{"a returned call holds no place", "time", "register; call a1 b1 b2; free 0 2 => a1 b1; return b1; call a2; free 0 3 => b1 a2 b2"},
		{"usage at the callee of another key does not count", "time", "register; register; key 1 a1; free 1 1 => a1; key 0 a2 b1; free 0 2 => a2 b1"},
		{"share is added and removed", "fair", "register; call a1 a2 b1; declare time; free 0 1 => a1; declare none; free 0 2 => a2 b1"},
	} {
		t.Run(test.name, func(t *testing.T) {
			p := newPool(t, queues[test.queue])
			calls := map[string]*request{}
			for step := range strings.SplitSeq(test.script, "; ") {
				command, want, _ := strings.Cut(step, " => ")
				p.events = nil
				p.do(strings.Fields(command), calls)
				p.run(0)
				if got := strings.Join(p.events, " "); got != want {
					t.Fatalf("%s: got %q, want %q", command, got, want)
				}
			}
			for _, r := range calls {
				r.place.Release()
			}
			p.run(2 * RenewalInterval)
			if p.m.Find(p.key) != nil {
				t.Error("the queue stays open without calls")
			}
		})
	}
}

// do performs a command of a scenario.
func (p *pool) do(words []string, calls map[string]*request) {
	if words[0] == "register" {
		p.register()
		return
	}
	add := func(like request, names []string) {
		for _, name := range names {
			like.name = name
			like.flow = name[:1]
			calls[name] = new(like)
			p.add(calls[name])
		}
	}
	callee, _ := strconv.Atoi(words[1])
	duration, _ := time.ParseDuration(words[1])
	switch words[0] {
	case "call":
		add(request{}, words[1:])
	case "resend":
		add(request{lost: true}, words[1:])
	case "within":
		add(request{timeout: duration}, words[2:])
	case "key":
		add(request{only: uint64(callee + 1)}, words[2:])
	case "cancel":
		p.m.Remove(&calls[words[1]].call)
	case "end":
		p.run(duration)
		calls[words[2]].place.Release()
		p.workers[0].room++
		p.report(0)
	case "return":
		r := calls[words[1]]
		r.call.Request = r
		p.m.Add(&r.call, p.key)
	case "wait":
		p.run(duration)
	case "declare":
		p.declare(queues[words[1]])
	case "mute":
		p.workers[callee].muted = true
	case "free":
		p.workers[callee].room, _ = strconv.Atoi(words[2])
		p.report(callee)
	case "pause", "resume", "stall":
		p.workers[callee].lacks = map[string]Reason{"pause": Paused, "resume": Limit, "stall": Busy}[words[0]]
		p.report(callee)
	default:
		p.t.Fatalf("unknown command %q", words[0])
	}
}

// crowdedPool returns a pool with 20,000 waiting calls, spread over the given number of flows. Each call is named after its flow.
func crowdedPool(t testing.TB, flows int) *pool {
	p := newPool(t, queues["fair-1s"])
	p.register()
	for i := range 20_000 {
		name := strconv.Itoa(i % flows)
		p.add(&request{name: name, flow: name})
		p.m.Step()
	}
	return p
}

func TestFlowsEndWithTheirCalls(t *testing.T) {
	p := crowdedPool(t, 10_000)
	q := p.m.Find(p.key)
	p.m.SetTime(start.Add(time.Second))
	p.add(&request{flow: "last"})
	p.m.Step()
	if len(p.events) > DefaultCallsPerStep {
		t.Errorf("one step has refused %d calls, want at most %d", len(p.events), DefaultCallsPerStep)
	}
	p.m.MaxCallsPerStep = 100_000
	p.run(0)
	if flows, turns := len(q.policy.flows), len(q.awaitingAnyCallee[0].rotation.byFlow); flows != 1 || turns != 1 {
		t.Errorf("one call waits, in %d flows with %d turns, want 1 and 1", flows, turns)
	}
}

func TestAccountsOfPastFlowsAreForgotten(t *testing.T) {
	const waiting = 100
	p := newPool(t, queues["time"])
	p.register()
	calls := map[string]*request{}
	for i := range 50 * waiting {
		name := strconv.Itoa(i)
		calls[name] = &request{name: name, flow: name}
		p.add(calls[name])
		if i >= waiting {
			p.workers[0].room = 1
			p.report(0)
		}
		p.m.Step()
		p.m.SetTime(p.m.now.Add(time.Millisecond))
		for _, sent := range p.events {
			calls[sent].place.Release()
		}
		p.events = nil
	}
	if got := len(p.m.Find(p.key).policy.usageTables[usageKey{}].byFlow); got > 3*waiting {
		t.Errorf("%d flows wait, and there are %d usage records, want at most 3 per flow", waiting, got)
	}
}

// BenchmarkFlows measures one call that joins a backlog and one that leaves it.
func BenchmarkFlows(b *testing.B) {
	for _, flows := range []int{10, 10_000} {
		b.Run(fmt.Sprint(flows), func(b *testing.B) {
			p := crowdedPool(b, flows)
			for b.Loop() {
				p.events = p.events[:0]
				p.workers[0].room = 1
				p.report(0)
				p.m.Step()
				p.add(&request{name: p.events[0], flow: p.events[0]})
				p.m.Step()
			}
		})
	}
}
