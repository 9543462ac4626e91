package growth

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// operation is an event, such as a call or the loss of a callee, for which the test measures the routers' work.
type operation struct {
	name string
	// needs reports whether the operation is possible under a given load. If needs is nil, it always is.
	needs func(*fixture) bool
	// bulk is true if the operation concerns all n elements, so its work may grow as n log n.
	bulk bool
	// once is true if the operation cannot be repeated.
	once bool
	// prepare does the unmeasured setup, and returns the function to measure.
	prepare func(*fixture) (event func())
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

func hasCallees(fx *fixture) bool  { return fx.callees > 0 }
func hasCalls(fx *fixture) bool    { return fx.calls > 0 }
func hasFailover(fx *fixture) bool { return fx.failover }
func hasPeers(fx *fixture) bool    { return fx.cluster.Size() > 1 }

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
	{name: "log-out", prepare: prepareLogOut},
	{name: "session that has left is killed", prepare: prepareMetaCall("wamp.session.kill", wamp.ErrNoSuchSession, 1)},
	{name: "sessions are counted", prepare: prepareMetaCall("wamp.session.count", "")},

	{name: "a second passes", bulk: true, prepare: prepareIdleSecond},
	{name: "all calls are canceled", needs: hasCalls, bulk: true, prepare: prepareCancelAll},
	{name: "all calls time out", needs: hasCalls, bulk: true, prepare: prepareTimeoutOfAll},
	{name: "caller of all calls leaves", needs: hasCalls, bulk: true, prepare: prepareCallerOfAllLeaves},
	{name: "held calls of all procedures are released", needs: hasHeldProcedures, bulk: true, prepare: prepareRelease},
	{name: "all services are renamed", needs: hasFleet, bulk: true, prepare: prepareRenameAll},
	{name: "all services are created", needs: hasFleet, bulk: true, prepare: prepareCreateAll},
	{name: "router of the active instances is replaced", needs: hasFleetAndPeers, bulk: true, once: true, prepare: prepareRouterReplaced},
	// This operation must come last, because it leaves the cluster unusable.
	{name: "router of the callees is lost", needs: hasPeers, bulk: true, once: true, prepare: prepareRouterLost},
}

// prepareCall makes a call and answers the oldest open call, so that the load stays the same.
// The first calls after a change of the callees are not measured, since they build the indexes of the new list.
func prepareCall(fx *fixture) func() {
	const firstCalls = 40
	callAndAnswer := func() {
		fx.pending = append(fx.pending, fx.call(fx.caller, nil))
		fx.settle()
		if !fx.answerOldest() {
			fx.t.Fatal("no call has reached a callee")
		}
	}
	for range firstCalls {
		callAndAnswer()
	}
	return callAndAnswer
}

// prepareCancel cancels the call in the middle of the pending ones, so that a linear search from either end is detected.
func prepareCancel(fx *fixture) func() {
	fx.pending = append(fx.pending, fx.call(fx.caller, nil))
	middle := len(fx.pending) / 2
	canceled := fx.pending[middle]
	fx.pending = slices.Delete(fx.pending, middle, middle+1)
	return func() {
		fx.caller.Cancel(canceled.request, nil)
		fx.await(canceled, wamp.ErrCanceled)
	}
}

func prepareTimeout(fx *fixture) func() {
	c := fx.call(fx.caller, map[string]any{"timeout": (2 * settleTime).Milliseconds()})
	return func() { fx.await(c, wamp.ErrTimeout) }
}

func prepareCallerLeaves(fx *fixture) func() {
	caller := fx.cluster.Join(fx.callerRouter)
	fx.call(caller, nil)
	return caller.Kill
}

func prepareSessionJoins(fx *fixture) func() {
	return func() { fx.cluster.Join(fx.calleeRouter) }
}

func prepareCalleeJoins(fx *fixture) func() {
	worker := fx.joinWorker()
	return func() { fx.register(worker) }
}

func prepareCalleeLeaves(fx *fixture) func() {
	fx.register(fx.joinWorker())
	return func() { fx.dropWorker(len(fx.workers) - 1) }
}

// prepareOldestLeaves ends the oldest callee, which already has its share of the calls. With failover it is the active callee.
func prepareOldestLeaves(fx *fixture) func() {
	return func() { fx.dropWorker(0) }
}

// prepareSwitchover makes the next callee active. The active one finishes an invocation first, if it has any.
func prepareSwitchover(fx *fixture) func() {
	return func() {
		done := fx.other.StartCall("wamp.registration.switchover", procedure)
		fx.settle()
		for len(done) == 0 && fx.answerOldest() {
			fx.settle()
		}
		fx.await(call{answer: done}, "")
	}
}

func prepareRegistration(uri, match string) func(*fixture) func() {
	return func(fx *fixture) func() {
		return func() {
			id, err := fx.provider.Register(uri, matching(match), nil)
			must.Succeed(fx.t, err)
			must.Succeed(fx.t, fx.provider.Unregister(id))
		}
	}
}

func preparePublish(fx *fixture) func() {
	return func() {
		want := fx.events.Load() + 1 + int64(fx.subscribers)
		_, err := fx.other.Publish(topic, nil)
		must.Succeed(fx.t, err)
		fx.settle()
		if got := fx.events.Load(); got != want {
			fx.t.Fatalf("%d events have arrived, want %d", got, want)
		}
	}
}

func prepareSubscribe(fx *fixture) func() {
	return func() { must.Succeed(fx.t, fx.provider.Unsubscribe(fx.subscribe(fx.provider, topic, nil))) }
}

// prepareLogOut ends the only session of a user by its authid.
func prepareLogOut(fx *fixture) func() {
	user := fx.cluster.Join(fx.calleeRouter)
	session, err := fx.other.Call("wamp.session.get", uint64(user.ID))
	must.Succeed(fx.t, err)
	authID := session.Args[0].(map[string]any)["authid"]
	return func() {
		killed, err := fx.other.Call("wamp.session.kill_by_authid", authID)
		must.Succeed(fx.t, err)
		if ids := killed.Args[0].([]any); len(ids) != 1 {
			fx.t.Fatalf("the log-out has ended the sessions %v, want only %d", ids, user.ID)
		}
	}
}

func prepareMetaCall(uri, wantError string, args ...any) func(*fixture) func() {
	return func(fx *fixture) func() {
		return func() { fx.await(call{answer: fx.other.StartCall(uri, args...)}, wantError) }
	}
}

func prepareIdleSecond(*fixture) func() {
	return func() { time.Sleep(time.Second) }
}

func prepareCancelAll(fx *fixture) func() {
	return func() {
		for _, c := range fx.pending {
			fx.caller.Cancel(c.request, nil)
		}
		fx.awaitAll(wamp.ErrCanceled)
	}
}

// prepareTimeoutOfAll replaces the pending calls with calls that have a timeout. The event waits until all have timed out.
func prepareTimeoutOfAll(fx *fixture) func() {
	fx.replaceCaller()
	for range fx.calls {
		fx.pending = append(fx.pending, fx.call(fx.caller, map[string]any{"timeout": 20}))
	}
	return func() { fx.awaitAll(wamp.ErrTimeout) }
}

func prepareCallerOfAllLeaves(fx *fixture) func() { return fx.replaceCaller }

// prepareRouterLost makes the other routers remove all sessions at the router of the callees at once. It ends just before
// that router sends its callees away. They then leave one by one, which the operation calleeLeaves measures.
func prepareRouterLost(fx *fixture) func() {
	return func() {
		fx.cluster.Split(fx.calleeRouter % fx.cluster.Size())
		time.Sleep(1900 * time.Millisecond)
		if members := fx.cluster.Router(fx.callerRouter).State().Members; len(members) != 2 {
			fx.t.Fatalf("the router of the callers still has the members %v, want 2", members)
		}
	}
}

func (fx *fixture) awaitAll(wantError string) {
	for _, c := range fx.pending {
		fx.await(c, wantError)
	}
	fx.pending = nil
}

// replaceCaller closes the connection of the caller, which ends its calls.
func (fx *fixture) replaceCaller() {
	fx.caller.Kill()
	fx.pending = nil
	fx.caller = fx.cluster.Join(fx.callerRouter)
}

// ignore is the handler of a callee that never answers.
func ignore(*wamptest.Message) {}
