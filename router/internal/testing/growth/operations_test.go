package growth

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// operation is an event, such as a call or the loss of a callee, for which the test measures the routers' work.
type operation struct {
	name string
	// needs reports whether the operation is possible under a given load. If needs is nil, it always is.
	needs func(*world) bool
	// bulk is true if the operation concerns all n elements, so its work may grow as n log n.
	bulk bool
	// once is true if the operation cannot be repeated.
	once bool
	// prepare does the unmeasured setup, and returns the function to measure.
	prepare func(*world) (event func())
}

// These constants name the operations for which situations declare exceptions.
const (
	calls              = "call"
	calleeJoins        = "callee joins"
	calleeLeaves       = "callee leaves"
	oldestLeaves       = "oldest callee leaves"
	switchesOver       = "switchover"
	publishes          = "publish"
	procedureRegisters = "procedure registers and unregisters"
)

func hasCallees(w *world) bool  { return w.callees > 0 }
func hasCalls(w *world) bool    { return w.calls > 0 }
func hasFailover(w *world) bool { return w.failover }
func hasPeers(w *world) bool    { return w.cluster.Size() > 1 }

var operations = []operation{
	{name: calls, needs: hasCallees, prepare: prepareCall},
	{name: "cancel", prepare: prepareCancel},
	{name: "timeout", prepare: prepareTimeout},
	{name: "caller leaves", prepare: prepareCallerLeaves},
	{name: "session joins", prepare: prepareSessionJoins},
	{name: calleeJoins, prepare: prepareCalleeJoins},
	{name: calleeLeaves, prepare: prepareCalleeLeaves},
	{name: oldestLeaves, needs: hasCallees, prepare: prepareOldestLeaves},
	{name: switchesOver, needs: hasFailover, prepare: prepareSwitchover},
	{name: procedureRegisters, prepare: prepareRegistration(procedure+".other", "")},
	{name: "prefix registers and unregisters", prepare: prepareRegistration("other.", "prefix")},
	{name: "wildcard registers and unregisters", prepare: prepareRegistration("other..get", "wildcard")},
	{name: publishes, prepare: preparePublish},
	{name: "subscribe and unsubscribe", prepare: prepareSubscribe},

	{name: "a second passes", bulk: true, prepare: prepareIdleSecond},
	{name: "all calls are canceled", needs: hasCalls, bulk: true, prepare: prepareCancelAll},
	{name: "all calls time out", needs: hasCalls, bulk: true, prepare: prepareTimeoutOfAll},
	{name: "caller of all calls leaves", needs: hasCalls, bulk: true, prepare: prepareCallerOfAllLeaves},
	{name: "all services are renamed", needs: hasFleet, bulk: true, prepare: prepareRenameAll},
	{name: "all services are created", needs: hasFleet, bulk: true, prepare: prepareCreateAll},
	{name: "router of the active instances is replaced", needs: hasFleetAndPeers, bulk: true, once: true, prepare: prepareRouterReplaced},
	// This operation must come last, because it leaves the cluster unusable.
	{name: "router of the callees is lost", needs: hasPeers, bulk: true, once: true, prepare: prepareRouterLost},
}

// prepareCall makes a call and answers the oldest open call, so that the load stays the same.
// The first calls after a change of the callees are not measured, since they build the indexes of the new list.
func prepareCall(w *world) func() {
	const firstCalls = 40
	callAndAnswer := func() {
		w.pending = append(w.pending, w.call(w.caller, nil))
		w.settle()
		if !w.answerOldest() {
			w.t.Fatal("no call has reached a callee")
		}
	}
	for range firstCalls {
		callAndAnswer()
	}
	return callAndAnswer
}

// prepareCancel cancels the call in the middle of the pending ones, so that a linear search from either end is detected.
func prepareCancel(w *world) func() {
	w.pending = append(w.pending, w.call(w.caller, nil))
	middle := len(w.pending) / 2
	canceled := w.pending[middle]
	w.pending = slices.Delete(w.pending, middle, middle+1)
	return func() {
		w.caller.Cancel(canceled.request, nil)
		w.await(canceled, wamp.ErrCanceled)
	}
}

func prepareTimeout(w *world) func() {
	c := w.call(w.caller, map[string]any{"timeout": (2 * settleTime).Milliseconds()})
	return func() { w.await(c, wamp.ErrTimeout) }
}

func prepareCallerLeaves(w *world) func() {
	caller := w.cluster.Join(w.callerRouter)
	w.call(caller, nil)
	return caller.Kill
}

func prepareSessionJoins(w *world) func() {
	return func() { w.cluster.Join(w.calleeRouter) }
}

func prepareCalleeJoins(w *world) func() {
	worker := w.joinWorker()
	return func() { w.register(worker) }
}

func prepareCalleeLeaves(w *world) func() {
	w.register(w.joinWorker())
	return func() { w.dropWorker(len(w.workers) - 1) }
}

// prepareOldestLeaves ends the oldest callee, which already has its share of the calls. With failover it is the active callee.
func prepareOldestLeaves(w *world) func() {
	return func() { w.dropWorker(0) }
}

// prepareSwitchover makes the next callee active. The active one finishes an invocation first, if it has any.
func prepareSwitchover(w *world) func() {
	return func() {
		done := w.other.StartCall("wamp.registration.switchover", procedure)
		w.settle()
		for len(done) == 0 && w.answerOldest() {
			w.settle()
		}
		w.await(call{answer: done}, "")
	}
}

func prepareRegistration(uri, match string) func(*world) func() {
	return func(w *world) func() {
		return func() {
			id, err := w.provider.Register(uri, matching(match), nil)
			w.must(err)
			w.must(w.provider.Unregister(id))
		}
	}
}

func preparePublish(w *world) func() {
	return func() {
		want := w.events.Load() + 1 + int64(w.subscribers)
		_, err := w.other.Publish(topic, nil)
		w.must(err)
		w.settle()
		if got := w.events.Load(); got != want {
			w.t.Fatalf("%d events have arrived, want %d", got, want)
		}
	}
}

func prepareSubscribe(w *world) func() {
	return func() { w.must(w.provider.Unsubscribe(w.subscribe(w.provider, topic, nil))) }
}

func prepareIdleSecond(*world) func() {
	return func() { time.Sleep(time.Second) }
}

func prepareCancelAll(w *world) func() {
	return func() {
		for _, c := range w.pending {
			w.caller.Cancel(c.request, nil)
		}
		w.awaitAll(wamp.ErrCanceled)
	}
}

// prepareTimeoutOfAll replaces the pending calls with calls that have a timeout. The event waits until all have timed out.
func prepareTimeoutOfAll(w *world) func() {
	w.replaceCaller()
	for range w.calls {
		w.pending = append(w.pending, w.call(w.caller, map[string]any{"timeout": 20}))
	}
	return func() { w.awaitAll(wamp.ErrTimeout) }
}

func prepareCallerOfAllLeaves(w *world) func() { return w.replaceCaller }

// prepareRouterLost makes the other routers remove all sessions at the router of the callees at once.
func prepareRouterLost(w *world) func() {
	return func() {
		w.cluster.Split(w.calleeRouter % w.cluster.Size())
		time.Sleep(2 * time.Second)
		if members := w.cluster.Router(w.callerRouter).State().Members; len(members) != 2 {
			w.t.Fatalf("the router of the callers still has the members %v, want 2", members)
		}
	}
}

func (w *world) awaitAll(wantError string) {
	for _, c := range w.pending {
		w.await(c, wantError)
	}
	w.pending = nil
}

// replaceCaller closes the connection of the caller, which ends its calls.
func (w *world) replaceCaller() {
	w.caller.Kill()
	w.pending = nil
	w.caller = w.cluster.Join(w.callerRouter)
}

// ignore is the handler of a callee that never answers.
func ignore(*wamptest.Message) {}
