package growth

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// procedure and topic are what the operations call and publish to.
	procedure = "app.work"
	topic     = "app.news"

	// hop is the delay of the network. It is short, so that little periodic work falls into a measurement.
	hop = 10 * time.Microsecond
	// settleTime is long enough for all messages that an event causes to arrive.
	settleTime = 200 * hop
)

// load describes the callees, calls and subscribers that the routers have while an operation runs.
type load struct {
	// fields holds the spec fields of the WampProcedure, in YAML. match is its match policy, or empty for an exact
	// match.
	fields, match string
	// callees is the number of callees of the procedure. They answer only when an operation tells them to.
	callees int
	// calls is the number of running or waiting calls of the procedure. One session makes all of them.
	calls int
	// If keys is true, each call has its own routing key. If uris is true, each call has its own URI.
	keys, uris bool
	// failover is true if only one callee is active.
	failover bool
	// named is true if each callee is a named instance.
	named bool
	// service is true if fields belong to a WampService, which selects the procedure.
	service bool
	// subscribers is the number of subscribers of the topic, in addition to the one subscriber that every load has.
	subscribers int
	// documents holds more YAML documents for the routers to load.
	documents string
	// background creates the situation's other sessions, registrations and calls. It may be nil.
	background func(*fixture)
}

// fixture is a cluster with a load. With three routers, the callers, the owner of the procedure and the callees are each on a
// different router.
type fixture struct {
	load
	t       *testing.T
	cluster *routertest.Cluster
	// declared holds the YAML documents that the routers were started with.
	declared string
	// fleet is nil unless the situation has many services.
	fleet *fleet
	// heldProcedures is the number of procedures whose calls prepareRelease holds and releases.
	heldProcedures int

	callerRouter, calleeRouter int
	// caller makes the calls of the load. other is a session at the same router, and provider one at the
	// router of the callees.
	caller, other, provider *wamptest.Client
	workers                 []*wamptest.Client
	pending                 []call
	lastCall, lastWorker    int
	events                  atomic.Int64

	mu sync.Mutex
	// invocations lists the invocations in the order of their arrival. running holds those that have not ended.
	invocations []invocation
	running     map[invocation]bool
}

type call struct {
	request wamp.ID
	answer  <-chan *wamptest.Message
}

type invocation struct {
	callee  *wamptest.Client
	request wamp.ID
}

func withFixture(t *testing.T, routers int, l load, test func(*fixture)) {
	fields := "enforcement: Override, " + l.fields
	if l.match != "" {
		fields += ", match: " + l.match
	}
	declaration := routertest.Procedure(procedure, fields)
	if l.service {
		declaration = routertest.Service("app", l.fields)
	}
	documents := routertest.OpenRealm + "  http: {}\n" + declaration + l.documents
	routertest.Run(t, routertest.Config{Replicas: routers, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		c.Net.SetDelay(hop, 0)
		fx := &fixture{load: l, t: t, cluster: c, declared: documents, running: map[invocation]bool{}}
		owner := fx.owner()
		fx.callerRouter = owner + 1
		fx.calleeRouter = owner + 2
		fx.caller = c.Join(fx.callerRouter)
		fx.other = c.Join(fx.callerRouter)
		fx.provider = c.Join(fx.calleeRouter)
		for range 1 + l.subscribers {
			fx.subscribe(c.Join(fx.calleeRouter), topic, nil)
		}
		if l.background != nil {
			l.background(fx)
		}
		test(fx)
	})
}

// owner returns the router that owns the procedure, which differs from run to run.
func (fx *fixture) owner() int {
	match := wamp.Exact
	if fx.match != "" {
		match = wamp.Prefix
	}
	slot := registry.SlotOf(namehash.RegistrationID(routertest.Realm, match, procedure))
	score := func(i int) uint64 {
		return registry.Score(registry.HashOf(member.ID(fx.cluster.Router(i).State().Member)), slot)
	}
	owner := 0
	for i := range fx.cluster.Size() {
		if score(i) > score(owner) {
			owner = i
		}
	}
	return owner
}

// measure returns the work of an operation, including its immediate consequences.
func (fx *fixture) measure(op operation) work {
	// An operation that cannot be repeated must not coincide with the routers' periodic scan of all procedures, so
	// begin just after a scan.
	if op.once {
		time.Sleep(time.Until(time.Now().Truncate(view.SeriesStep).Add(view.SeriesStep)))
	}
	fx.restore()
	event := op.prepare(fx)
	fx.settle()
	counted := count(fx.t, func() {
		event()
		fx.settle()
	})
	fx.mu.Lock()
	defer fx.mu.Unlock()
	if !op.bulk && fx.callees > 0 && fx.calls > 0 && len(fx.running) == 0 {
		fx.t.Fatalf("after %q, no callee has a call", op.name)
	}
	return counted
}

func (fx *fixture) settle() {
	time.Sleep(settleTime)
	synctest.Wait()
}

// restore brings the numbers of callees and calls back to those of the load.
func (fx *fixture) restore() {
	for len(fx.workers) > fx.callees {
		fx.dropWorker(len(fx.workers) - 1)
	}
	for len(fx.workers) < fx.callees {
		fx.register(fx.joinWorker())
	}
	fx.settle()
	fx.pending = slices.DeleteFunc(fx.pending, func(c call) bool { return len(c.answer) > 0 })
	for len(fx.pending) < fx.calls {
		fx.pending = append(fx.pending, fx.call(fx.caller, nil))
	}
	fx.settle()
}

// joinWorker adds a session that has not registered yet.
func (fx *fixture) joinWorker() *wamptest.Client {
	fx.lastWorker++
	var details map[string]any
	if fx.named {
		details = map[string]any{"instance": fmt.Sprint("worker-", fx.lastWorker)}
	}
	worker := fx.cluster.JoinWith(fx.calleeRouter, details)
	worker.On(wamp.Interrupt, func(m *wamptest.Message) {
		fx.mu.Lock()
		defer fx.mu.Unlock()
		delete(fx.running, invocation{worker, m.Request})
	})
	fx.workers = append(fx.workers, worker)
	return worker
}

func (fx *fixture) register(worker *wamptest.Client) {
	_, err := worker.Register(procedure, matching(fx.match), func(m *wamptest.Message) {
		fx.mu.Lock()
		defer fx.mu.Unlock()
		inv := invocation{worker, m.Request}
		fx.invocations = append(fx.invocations, inv)
		fx.running[inv] = true
	})
	must.Succeed(fx.t, err)
}

// dropWorker closes the connection of a callee.
func (fx *fixture) dropWorker(i int) {
	worker := fx.workers[i]
	fx.workers = slices.Delete(fx.workers, i, i+1)
	worker.Kill()
	fx.mu.Lock()
	defer fx.mu.Unlock()
	for inv := range fx.running {
		if inv.callee == worker {
			delete(fx.running, inv)
		}
	}
}

// call calls the procedure. options may be nil.
func (fx *fixture) call(caller *wamptest.Client, options map[string]any) call {
	fx.lastCall++
	if options == nil {
		options = map[string]any{}
	}
	if fx.keys {
		options["rkey"] = fmt.Sprint("key", fx.lastCall)
	}
	uri := procedure
	if fx.uris {
		uri = fmt.Sprint(procedure, ".", fx.lastCall)
	}
	request, answer := caller.StartOptions(uri, options, nil)
	return call{request, answer}
}

// answerOldest answers the oldest open invocation. It reports false if there is none.
func (fx *fixture) answerOldest() bool {
	fx.mu.Lock()
	defer fx.mu.Unlock()
	for len(fx.invocations) > 0 {
		inv := fx.invocations[0]
		fx.invocations = fx.invocations[1:]
		if fx.running[inv] {
			delete(fx.running, inv)
			inv.callee.Yield(&wamptest.Message{Request: inv.request})
			return true
		}
	}
	return false
}

// await waits until a call has ended, and checks that it failed with wantError, or succeeded if wantError is empty.
func (fx *fixture) await(c call, wantError string) {
	fx.t.Helper()
	if m := wamptest.Receive(fx.t, c.answer); m.URI != wantError {
		fx.t.Fatalf("a call ended in %q %v, want %q", m.URI, m.Args, wantError)
	}
}

func (fx *fixture) subscribe(subscriber *wamptest.Client, uri string, options map[string]any) wamp.ID {
	id, err := subscriber.SubscribeWith(uri, options, func(*wamptest.Message) { fx.events.Add(1) })
	must.Succeed(fx.t, err)
	return id
}

// matching returns the options for a match policy, which may be empty.
func matching(match string) map[string]any {
	if match == "" {
		return nil
	}
	return map[string]any{"match": match}
}
