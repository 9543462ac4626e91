package simulation

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/idle"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// An owner that was paused for long enough to have been replaced grants no registration until it has claimed its slots again.
func TestRouterThatWasFrozenAcceptsNoRegistrationUntilItKnowsThatNoRouterReplacedIt(t *testing.T) {
	t.Parallel()
	s := newSimNet(1)
	a, b := s.start("a"), s.start("b")
	s.run(s.now.Add(2 * time.Second))
	var uri string
	for _, candidate := range []string{"com.example.a", "com.example.b", "com.example.c", "com.example.d", "com.example.e"} {
		if a.m.Table.Slots[registry.SlotOf(namehash.RegistrationID("realm1", wamp.Exact, candidate))].Active.Load() != 0 {
			uri = candidate
		}
	}
	if uri == "" || !a.m.Settled() || !b.m.Settled() {
		t.Fatal("the two members do not share the slots")
	}
	granted := false
	s.now = s.now.Add(registry.LeaseDuration + time.Millisecond)
	k := registry.RecordKey{Realm: "realm1", URI: uri, Session: 1}
	a.step(func(m *control.Machine) {
		registerCallee(m, k, registry.Single, idle.Callee{}, func(_ wamp.ID, err error) { granted = err == nil })
	})
	if _, ok := a.m.OwnRecord(k); ok {
		t.Fatal("the owner granted the registration although it may have been replaced, want it to wait")
	}
	s.run(s.now.Add(2 * time.Second))
	if !granted {
		t.Error("the registration is not granted 2 s after the pause, want it granted")
	}
}
