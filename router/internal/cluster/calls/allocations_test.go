//go:build !race

// This file is excluded from race builds, because there a sync.Pool drops some of its values.

package calls

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestAllocationsOfACallThatDoesNotWait(t *testing.T) {
	a, bAtA, toB := linkedRouter("a", "b")
	b, aAtB, toA := linkedRouter("b", "a")
	key := registry.ProcedureKey{Realm: "realm1", URI: "com.example.add"}
	a.table.UpdateCallees(a.table.FindOrAdd(key), &registry.Entry{Stamp: 1, Member: bAtA}, nil)
	b.table.UpdateCallees(b.table.FindOrAdd(key), &registry.Entry{Stamp: 1, Member: b.self, Handle: &answeringCallee{}}, nil)
	caller := &countingCaller{}
	call := &Call{URI: key.URI, Caller: caller, Payload: wamp.Payload{Args: []byte("[1,2]")}}
	const runs = 1000
	check := func(name string, want float64, makeCall func()) {
		call.Order = &Order{}
		caller.results = 0
		if got := testing.AllocsPerRun(runs, makeCall); got > want || caller.results != runs+1 {
			t.Errorf("%s: %v allocations, want %v; %d results, want %d", name, got, want, caller.results, runs+1)
		}
	}
	check("callee at the same router", 0, func() { b.Call(key.Realm, call) })
	check("callee at another router", 1, func() { // The one allocation is the RemoteCaller.
		a.Call(key.Realm, call)
		toB.flush(t, aAtB, b)
		toA.flush(t, bAtA, a)
	})
}

func TestAllocationsOfACallInARotation(t *testing.T) {
	for _, localRotation := range []bool{false, true} {
		l := newPool(t, localRotation)
		only := &registry.Entry{Stamp: 9, Invoke: registry.RoundRobin, Member: l.x.self, Handle: &answeringCallee{}}
		l.x.table.UpdateCallees(l.p, only, func(*registry.Entry) bool { return true })
		caller := &countingCaller{}
		call := &Call{URI: l.p.Key.URI, Caller: caller}
		if got := testing.AllocsPerRun(100, func() { l.x.Call(l.p.Key.Realm, call) }); got > 0 || caller.results == 0 {
			t.Errorf("local rotation %t: %v allocations, want 0; %d results", localRotation, got, caller.results)
		}
	}
}
