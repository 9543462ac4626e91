package growth

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/cluster/member"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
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
	background func(*world)
}

// world is a cluster with a load. With three routers, the callers, the owner of the procedure and the callees are each on a
// different router.
type world struct {
	load
	t       *testing.T
	cluster *routertest.Cluster
	// declared holds the YAML documents that the routers were started with.
	declared string
	// fleet is nil unless the situation has many services.
	fleet *fleet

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

func runWorld(t *testing.T, routers int, l load, test func(*world)) {
	fields := "enforcement: Override, " + l.fields
	if l.match != "" {
		fields += ", match: " + l.match
	}
	declaration := routertest.Procedure(procedure, fields)
	if l.service {
		declaration = routertest.Service("app", l.fields)
	}
	documents := routertest.OpenRealm + declaration + l.documents
	routertest.Run(t, routertest.Config{Replicas: routers, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		c.Net.SetDelay(hop, 0)
		w := &world{load: l, t: t, cluster: c, declared: documents, running: map[invocation]bool{}}
		owner := w.owner()
		w.callerRouter = owner + 1
		w.calleeRouter = owner + 2
		w.caller = c.Join(w.callerRouter)
		w.other = c.Join(w.callerRouter)
		w.provider = c.Join(w.calleeRouter)
		for range 1 + l.subscribers {
			w.subscribe(c.Join(w.calleeRouter), topic, nil)
		}
		if l.background != nil {
			l.background(w)
		}
		test(w)
	})
}

// owner returns the router that owns the procedure, which differs from run to run.
func (w *world) owner() int {
	match := registry.Exact
	if w.match != "" {
		match = registry.Prefix
	}
	slot := registry.SlotOf(registry.RegistrationID(routertest.Realm, match, procedure))
	score := func(i int) uint64 {
		return registry.Score(registry.HashOf(member.ID(w.cluster.Router(i).State().Member)), slot)
	}
	owner := 0
	for i := range w.cluster.Size() {
		if score(i) > score(owner) {
			owner = i
		}
	}
	return owner
}

// measure returns the work of an operation, including its immediate consequences.
func (w *world) measure(op operation) work {
	// An operation that cannot be repeated must not coincide with the routers' periodic scan of all procedures, so
	// begin just after a scan.
	if op.once {
		time.Sleep(time.Until(time.Now().Truncate(view.SeriesStep).Add(view.SeriesStep)))
	}
	w.restore()
	event := op.prepare(w)
	w.settle()
	counted := count(w.t, func() {
		event()
		w.settle()
	})
	w.mu.Lock()
	defer w.mu.Unlock()
	if !op.bulk && w.callees > 0 && w.calls > 0 && len(w.running) == 0 {
		w.t.Fatalf("after %q, no callee has a call", op.name)
	}
	return counted
}

func (w *world) settle() {
	time.Sleep(settleTime)
	synctest.Wait()
}

// restore brings the numbers of callees and calls back to those of the load.
func (w *world) restore() {
	for len(w.workers) > w.callees {
		w.dropWorker(len(w.workers) - 1)
	}
	for len(w.workers) < w.callees {
		w.register(w.joinWorker())
	}
	w.settle()
	w.pending = slices.DeleteFunc(w.pending, func(c call) bool { return len(c.answer) > 0 })
	for len(w.pending) < w.calls {
		w.pending = append(w.pending, w.call(w.caller, nil))
	}
	w.settle()
}

// joinWorker adds a session that has not registered yet.
func (w *world) joinWorker() *wamptest.Client {
	w.lastWorker++
	var details map[string]any
	if w.named {
		details = map[string]any{"instance": fmt.Sprint("worker-", w.lastWorker)}
	}
	worker := w.cluster.JoinWith(w.calleeRouter, details)
	worker.On(wamp.Interrupt, func(m *wamptest.Message) {
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.running, invocation{worker, m.Request})
	})
	w.workers = append(w.workers, worker)
	return worker
}

func (w *world) register(worker *wamptest.Client) {
	_, err := worker.Register(procedure, matching(w.match), func(m *wamptest.Message) {
		w.mu.Lock()
		defer w.mu.Unlock()
		inv := invocation{worker, m.Request}
		w.invocations = append(w.invocations, inv)
		w.running[inv] = true
	})
	w.must(err)
}

// dropWorker closes the connection of a callee.
func (w *world) dropWorker(i int) {
	worker := w.workers[i]
	w.workers = slices.Delete(w.workers, i, i+1)
	worker.Kill()
	w.mu.Lock()
	defer w.mu.Unlock()
	for inv := range w.running {
		if inv.callee == worker {
			delete(w.running, inv)
		}
	}
}

// call calls the procedure. options may be nil.
func (w *world) call(caller *wamptest.Client, options map[string]any) call {
	w.lastCall++
	if options == nil {
		options = map[string]any{}
	}
	if w.keys {
		options["rkey"] = fmt.Sprint("key", w.lastCall)
	}
	uri := procedure
	if w.uris {
		uri = fmt.Sprint(procedure, ".", w.lastCall)
	}
	request, answer := caller.StartOptions(uri, options, nil)
	return call{request, answer}
}

// answerOldest answers the oldest open invocation. It reports false if there is none.
func (w *world) answerOldest() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for len(w.invocations) > 0 {
		inv := w.invocations[0]
		w.invocations = w.invocations[1:]
		if w.running[inv] {
			delete(w.running, inv)
			inv.callee.Yield(&wamptest.Message{Message: wamp.Message{Request: inv.request}})
			return true
		}
	}
	return false
}

// await waits until a call has ended, and checks that it failed with wantError, or succeeded if wantError is empty.
func (w *world) await(c call, wantError string) {
	w.t.Helper()
	if m := wamptest.Receive(w.t, c.answer); m.URI != wantError {
		w.t.Fatalf("a call ended in %q %v, want %q", m.URI, m.Args, wantError)
	}
}

func (w *world) subscribe(subscriber *wamptest.Client, uri string, options map[string]any) wamp.ID {
	id, err := subscriber.SubscribeWith(uri, options, func(*wamptest.Message) { w.events.Add(1) })
	w.must(err)
	return id
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// matching returns the options for a match policy, which may be empty.
func matching(match string) map[string]any {
	if match == "" {
		return nil
	}
	return map[string]any{"match": match}
}
