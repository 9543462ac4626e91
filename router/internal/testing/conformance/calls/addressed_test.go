package calls_test

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const poolURI = "pool.work"

// poolKinds are the ways in which the routers choose among the callees of a pool.
var poolKinds = []string{
	"invoke: roundrobin",
	"invoke: random",
	"invoke: roundrobin, rotation: Replica",
	"invoke: roundrobin, selection: {by: LeastBusy}",
	"invoke: roundrobin, selection: {by: LocalFirst}",
	"invoke: roundrobin, selection: {by: Key}",
	"invoke: random, selection: {by: Key, whenBusy: Wait}",
}

func poolDocuments(fields string) string {
	return routertest.OpenRealm + routertest.Procedure(poolURI, "enforcement: Override, "+fields)
}

// poolWorker is a callee that answers with its name. It leaves a call with the argument "keep" unanswered, and fails a call with the
// argument "decline" with wamp.error.unavailable.
type poolWorker struct {
	*wamptest.Client
	name         string
	registration wamp.ID
	calls        atomic.Int32
	kept         chan *wamptest.Message
}

// pool has the workers a, b and c, each on a different replica, and a caller on the first replica.
type pool struct {
	t       *testing.T
	cluster *routertest.Cluster
	caller  *wamptest.Client
	a, b, c *poolWorker
}

func withPool(t *testing.T, documents string, test func(*testing.T, *pool)) {
	t.Helper()
	routertest.Everywhere(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) { test(t, newPool(t, c)) })
}

func newPool(t *testing.T, c *routertest.Cluster) *pool {
	p := &pool{t: t, cluster: c, caller: c.Join(0)}
	p.a = p.join(0, "a")
	p.b = p.join(1, "b")
	p.c = p.join(2, "c")
	return p
}

func (p *pool) join(replica int, name string) *poolWorker {
	p.t.Helper()
	w := &poolWorker{name: name, kept: make(chan *wamptest.Message, 100)}
	details := map[string]any{}
	if name != "" {
		details["authextra"] = map[string]any{"instance": name}
	}
	w.Client = p.cluster.JoinWith(replica, details)
	var err error
	w.registration, err = w.Register(poolURI, map[string]any{"invoke": "roundrobin"}, func(m *wamptest.Message) {
		w.calls.Add(1)
		switch m.Args[0] {
		case "keep":
			w.kept <- m
		case "decline":
			w.Fail(m, wamp.ErrUnavailable)
		default:
			w.Yield(m, name)
		}
	})
	if err != nil {
		p.t.Fatal(err)
	}
	return w
}

// send starts a call that is addressed to a session. The call also has a routing key, which the router must ignore.
func (p *pool) send(session wamp.ID, order string) <-chan *wamptest.Message {
	_, answer := p.caller.StartOptions(poolURI, map[string]any{wampext.CalleeOption: uint64(session), "rkey": "key"}, nil, order)
	return answer
}

func (p *pool) answeredBy(w *poolWorker, answer <-chan *wamptest.Message) {
	p.t.Helper()
	if m := wamptest.Receive(p.t, answer); m.URI != "" || m.Args[0] != w.name {
		p.t.Errorf("the call for %s ended in %q %v, want a result from that worker", w.name, m.URI, m.Args)
	}
}

// refusedAtOnce checks that a call fails within a second, with the error uri and a message that contains text. If uri is a refusal,
// the error must be marked as not executed.
func (p *pool) refusedAtOnce(answer <-chan *wamptest.Message, uri, text string) {
	p.t.Helper()
	began := time.Now()
	m := wamptest.Receive(p.t, answer)
	marked := m.Kwargs[wampext.NotExecutedKey] == true
	if m.URI != uri || marked != wampext.IsRefusalURI(uri) || !strings.Contains(fmt.Sprint(m.Args), text) || time.Since(began) > time.Second {
		p.t.Errorf("after %v: %q %v %v; want %s with %q", time.Since(began), m.URI, m.Args, m.Kwargs, uri, text)
	}
}

func (p *pool) find(args ...any) <-chan *wamptest.Message {
	return p.caller.StartCall(wampext.FindCalleesProcedure, args...)
}

func (p *pool) lists(answer <-chan *wamptest.Message, want ...*poolWorker) {
	p.t.Helper()
	var list []any
	for _, w := range want {
		list = append(list, map[string]any{"instance": w.name, "session": w.ID})
	}
	if m := wamptest.Receive(p.t, answer); fmt.Sprint(m.Args) != fmt.Sprint([]any{list}) {
		p.t.Errorf("the list is %q %v, want %v", m.URI, m.Args, list)
	}
}

func (p *pool) hadCalls(a, b, c int32) {
	p.t.Helper()
	got := []int32{p.a.calls.Load(), p.b.calls.Load(), p.c.calls.Load()}
	if !slices.Equal(got, []int32{a, b, c}) {
		p.t.Errorf("the workers had %v calls, want [%d %d %d]", got, a, b, c)
	}
}

func forEachPoolKind(t *testing.T, fields string, test func(*testing.T, *pool)) {
	for _, kind := range poolKinds {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			withPool(t, poolDocuments(kind+", "+fields), test)
		})
	}
}

func TestAddressedCallNeverGoesToAnotherCallee(t *testing.T) {
	forEachPoolKind(t, "idempotent: true, reroute: true, hold: 30s", func(t *testing.T, p *pool) {
		for _, w := range []*poolWorker{p.a, p.b, p.c} {
			p.answeredBy(w, p.send(w.ID, "answer"))
			p.refusedAtOnce(p.send(w.ID, "decline"), wamp.ErrNoAvailableCallee, "not available")
		}
		p.hadCalls(2, 2, 2)
		for _, w := range []*poolWorker{p.a, p.b} {
			lost := p.send(w.ID, "keep")
			wamptest.Receive(t, w.kept)
			w.Kill()
			allEndIn(t, wamp.ErrCanceled, lost)
			p.refusedAtOnce(p.send(w.ID, "answer"), wamp.ErrNoAvailableCallee, "")
		}
		p.refusedAtOnce(p.send(p.caller.ID, "answer"), wamp.ErrNoAvailableCallee, "has not registered")
		if err := p.c.Unregister(p.c.registration); err != nil {
			t.Fatal(err)
		}
		p.refusedAtOnce(p.send(p.c.ID, "answer"), wamp.ErrNoAvailableCallee, "has not registered")
		p.refusedAtOnce(p.find(poolURI), wamp.ErrNoSuchProcedure, poolURI)
		p.hadCalls(3, 3, 2)
	})
}

func TestAddressedCallWaitsForItsCalleeAlone(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	forEachPoolKind(t, "concurrency: 1, hold: 30s", func(t *testing.T, p *pool) {
		for _, w := range []*poolWorker{p.a, p.b} {
			running := p.send(w.ID, "keep")
			invocation := wamptest.Receive(t, w.kept)
			first := p.send(w.ID, "keep")
			second := p.send(w.ID, "answer")
			for range 6 {
				allEndIn(t, "", p.caller.StartCall(poolURI, "answer"))
			}
			p.answeredBy(p.c, p.send(p.c.ID, "answer"))
			time.Sleep(15 * time.Second) // This exceeds the time for which a call waits for a route.
			if len(first)+len(second)+len(w.kept) > 0 {
				t.Fatalf("a call addressed to the busy worker %s was answered or delivered, want it to wait", w.name)
			}
			w.Yield(invocation, w.name)
			p.answeredBy(w, running)
			w.Yield(wamptest.Receive(t, w.kept), w.name)
			p.answeredBy(w, first)
			p.answeredBy(w, second)
		}
	})
}

func TestWaitingAddressedCallEndsWithItsCallee(t *testing.T) {
	forEachPoolKind(t, "concurrency: 1, hold: 30s", func(t *testing.T, p *pool) {
		for _, w := range []*poolWorker{p.a, p.b, p.c} {
			p.send(w.ID, "keep")
			wamptest.Receive(t, w.kept)
			waiting := p.send(w.ID, "answer")
			time.Sleep(time.Second)
			newcomer := p.join(1, "newcomer")
			time.Sleep(time.Second)
			w.Kill()
			p.refusedAtOnce(waiting, wamp.ErrNoAvailableCallee, "")
			if newcomer.calls.Load() != 0 {
				t.Error("the new callee received a call that was addressed to another session")
			}
			newcomer.Kill()
		}
		p.hadCalls(1, 1, 1)
	})
}

func TestAddressedCallTakesNoTurn(t *testing.T) {
	for _, fields := range []string{"invoke: roundrobin", "invoke: roundrobin, rotation: Replica"} {
		withPool(t, poolDocuments(fields), func(t *testing.T, p *pool) {
			workers := []*poolWorker{p.a, p.b, p.c}
			for i := range 12 {
				p.answeredBy(workers[i%3], p.caller.StartCall(poolURI, "answer"))
				p.answeredBy(workers[i/4], p.send(workers[i/4].ID, "answer"))
			}
		})
	}
}

func TestAddressedCallsAndTraffic(t *testing.T) {
	const fields = "invoke: roundrobin, concurrency: 1, hold: 30s, traffic: "
	withPool(t, poolDocuments(fields+"[{instances: a, percent: 1}, {instances: b, percent: 0}]"), func(t *testing.T, p *pool) {
		p.lists(p.find(poolURI), p.a, p.b, p.c)
		for range 5 {
			p.answeredBy(p.a, p.send(p.a.ID, "answer"))
		}
		p.refusedAtOnce(p.send(p.b.ID, "answer"), wamp.ErrNoAvailableCallee, "drained")
		counted := func() float64 { return p.cluster.Metrics().Sum("traffic_call_duration_seconds_count") }
		before := counted()
		allEndIn(t, "", p.caller.StartCall(poolURI, "answer"))
		if before != 0 || counted() != 1 {
			t.Errorf("the traffic entries counted %v calls after addressed calls and %v after an ordinary call, want 0 and 1", before, counted())
		}

		p.send(p.c.ID, "keep")
		waiting := p.send(p.c.ID, "answer")
		time.Sleep(time.Second)
		p.cluster.Declare(poolDocuments(fields + `[{instances: "*", percent: 0}]`))
		p.refusedAtOnce(waiting, wamp.ErrNoAvailableCallee, "drained")
		held := p.caller.StartCall(poolURI, "answer")
		p.lists(p.find(poolURI), p.a, p.b, p.c)
		p.refusedAtOnce(p.send(p.a.ID, "answer"), wamp.ErrNoAvailableCallee, "drained")
		if len(held) > 0 {
			t.Error("the ordinary call was not held")
		}
	})
}

func TestAddressedCallReachesAnEjectedCallee(t *testing.T) {
	withPool(t, poolDocuments("invoke: roundrobin, outlierDetection: {}"), func(t *testing.T, p *pool) {
		for range 10 {
			wamptest.Receive(t, p.send(p.b.ID, "decline"))
		}
		time.Sleep(time.Second)
		for range 6 {
			allEndIn(t, "", p.caller.StartCall(poolURI, "answer"))
		}
		p.hadCalls(3, 10, 3)
		p.lists(p.find(poolURI), p.a, p.b, p.c)
		p.answeredBy(p.b, p.send(p.b.ID, "answer"))
	})
}

func TestOnlyPoolsCanBeAddressed(t *testing.T) {
	for _, fields := range []string{"invoke: first", "invoke: last", "invoke: first, failover: {}"} {
		withPool(t, poolDocuments(fields), func(t *testing.T, p *pool) {
			p.refusedAtOnce(p.find(poolURI), wamp.ErrInvalidArgument, "roundrobin and random")
			for _, w := range []*poolWorker{p.a, p.b, p.c} {
				p.refusedAtOnce(p.send(w.ID, "answer"), wamp.ErrInvalidArgument, "roundrobin and random")
			}
			p.hadCalls(0, 0, 0)
		})
	}
}

func TestWaitingAddressedCallEndsWhenItsPoolGetsAStandby(t *testing.T) {
	withPool(t, poolDocuments("invoke: roundrobin, concurrency: 1"), func(t *testing.T, p *pool) {
		p.send(p.b.ID, "keep")
		waiting := p.send(p.b.ID, "answer")
		time.Sleep(time.Second)
		p.cluster.Declare(poolDocuments("invoke: first, concurrency: 1"))
		p.refusedAtOnce(waiting, wamp.ErrInvalidArgument, "roundrobin and random")
		p.hadCalls(0, 1, 0)
	})
}

func TestFindCalleesByName(t *testing.T) {
	withPool(t, routertest.OpenRealm+routertest.Service("pool", "invoke: roundrobin, selection: {by: Key}"), func(t *testing.T, p *pool) {
		unnamed := p.join(1, "")
		twin := p.join(2, "a")
		p.lists(p.find(poolURI), p.a, p.b, p.c, unnamed, twin)
		p.answeredBy(unnamed, p.send(unnamed.ID, "answer"))
		p.lists(p.find(poolURI, "b"), p.b)
		p.refusedAtOnce(p.find(poolURI, "a"), wamp.ErrInvalidArgument, "2 callees")
		p.refusedAtOnce(p.find(poolURI, "d"), wamp.ErrNoAvailableCallee, `"d"`)
		p.refusedAtOnce(p.find(poolURI, ""), wamp.ErrInvalidArgument, "is empty")
		p.refusedAtOnce(p.find("pool..work"), wamp.ErrInvalidURI, "")
		if _, err := p.caller.CallWith(wampext.FindCalleesProcedure, []any{poolURI}, map[string]any{"name": "b"}); wamptest.URI(err) != wamp.ErrInvalidArgument {
			t.Errorf("finding callees with an unknown keyword: got error %v, want %v", err, wamp.ErrInvalidArgument)
		}

		// While worker b is disconnected, the routers keep its entry in the pool for its return, but must not list the worker.
		p.b.Kill()
		time.Sleep(100 * time.Millisecond)
		p.lists(p.find(poolURI), p.a, p.c, unnamed, twin)
		returned := p.join(2, "b")
		p.lists(p.find(poolURI, "b"), returned)
		p.refusedAtOnce(p.send(p.b.ID, "answer"), wamp.ErrNoAvailableCallee, "")
		p.answeredBy(returned, p.send(returned.ID, "answer"))
	})
}

func TestAddressedCallOfAPattern(t *testing.T) {
	routertest.Everywhere(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		p := &pool{t: t, cluster: c, caller: c.Join(0)}
		w := &poolWorker{Client: c.Join(1)}
		mustRegister(t, w.Client, "pool.", map[string]any{"invoke": "random", "match": "prefix"}, func(m *wamptest.Message) { w.Yield(m, "") })
		p.lists(p.find(poolURI), w)
		p.answeredBy(w, p.send(w.ID, "answer"))
		exact := p.join(2, "exact")
		p.lists(p.find(poolURI), exact)
		p.refusedAtOnce(p.send(w.ID, "answer"), wamp.ErrNoAvailableCallee, "has not registered")
	})
}

func TestAddressMustBeASession(t *testing.T) {
	withPool(t, routertest.OpenRealm, func(t *testing.T, p *pool) {
		for _, value := range []any{nil, 0, -1, "a", 1.5, []any{uint64(p.a.ID)}, uint64(1) << 60} {
			_, answer := p.caller.StartOptions(poolURI, map[string]any{wampext.CalleeOption: value}, nil, "answer")
			p.refusedAtOnce(answer, wamp.ErrInvalidArgument, wampext.CalleeOption)
		}
		p.hadCalls(0, 0, 0)
	})
}

func TestAddressingNeedsBothPermissions(t *testing.T) {
	procedure := routertest.Procedure(poolURI, "invoke: roundrobin, concurrency: 1")
	denying := func(uri, allowed string) string {
		return routertest.OpenRealm + fmt.Sprintf("        - {uri: %s, allow: [%s]}\n", uri, allowed) + procedure
	}
	withPool(t, routertest.OpenRealm+procedure, func(t *testing.T, p *pool) {
		p.send(p.b.ID, "keep")
		waiting := p.send(p.b.ID, "answer")
		time.Sleep(time.Second)
		p.cluster.Declare(denying(wampext.FindCalleesProcedure, ""))
		time.Sleep(time.Second)
		p.b.Yield(wamptest.Receive(t, p.b.kept))
		for _, answer := range []<-chan *wamptest.Message{waiting, p.find(poolURI), p.send(p.a.ID, "answer")} {
			p.refusedAtOnce(answer, wamp.ErrNotAuthorized, wampext.FindCalleesProcedure)
		}
		p.cluster.Declare(denying(poolURI, "register"))
		time.Sleep(time.Second)
		p.refusedAtOnce(p.find(poolURI), wamp.ErrNotAuthorized, poolURI)
		p.refusedAtOnce(p.send(p.a.ID, "answer"), wamp.ErrNotAuthorized, poolURI)
		p.hadCalls(0, 1, 0)
	})
}

func TestAddressedCallsInASplit(t *testing.T) {
	for _, policy := range []string{"AllSides", "Majority"} {
		t.Run(policy, func(t *testing.T) {
			t.Parallel()
			cluster := "---\n{apiVersion: wamp-operator.io/v1alpha1, kind: WampCluster, metadata: {name: test}, spec: {replicas: 3, partitionPolicy: " + policy + "}}\n"
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: poolDocuments("invoke: random") + cluster}, func(t *testing.T, c *routertest.Cluster) {
				p := newPool(t, c)
				larger := &pool{t: t, cluster: c, caller: c.Join(1)}
				c.Split(0)
				time.Sleep(30 * time.Second)
				larger.lists(larger.find(poolURI), p.b, p.c)
				larger.answeredBy(p.c, larger.send(p.c.ID, "answer"))
				larger.refusedAtOnce(larger.send(p.a.ID, "answer"), wamp.ErrNoAvailableCallee, "")
				if policy == "AllSides" {
					p.lists(p.find(poolURI), p.a)
					p.answeredBy(p.a, p.send(p.a.ID, "answer"))
					return
				}
				for _, request := range []func() <-chan *wamptest.Message{
					func() <-chan *wamptest.Message { return p.find(poolURI) },
					func() <-chan *wamptest.Message { return p.send(p.a.ID, "answer") },
				} {
					p.refusedAtOnce(request(), wamp.ErrUnavailable, "Majority")
					next := c.Join(0)
					p.caller.End() // the router ends the session, so that the caller can reconnect to the majority
					p.caller = next
				}
			})
		})
	}
}
