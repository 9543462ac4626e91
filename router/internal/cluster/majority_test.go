package cluster

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// In Majority mode, an isolated replica refuses registrations, stops its rotations and becomes unready. It still serves the calls that
// need no other replica, and recovers when it has a majority again.
func TestMinorityRefuses(t *testing.T) {
	t.Parallel()
	nodes := startNodes(t, 3)
	for _, n := range nodes {
		n.SetQuorum(3)
	}
	here := nodes[0].Realm("realm1")
	callee := &echo{name: "here"}
	for i, r := range []Registration{
		{URI: "com.example.rotate", Invoke: registry.RoundRobin}, {URI: "com.example.first", Invoke: registry.First},
		{URI: "com.example.random", Invoke: registry.Random},
	} {
		if err := register(t, here, r.URI, r.Invoke, wamp.ID(i+1), callee); err != nil {
			t.Fatalf("registering while all replicas run: %v", err)
		}
	}
	nodes[1].shutdown()
	nodes[2].shutdown()
	testwait.Until(t, wamptest.Timeout, "the replica to notice that it is in the minority", nodes[0].Minority)
	if nodes[0].Joined() {
		t.Error("a replica in the minority says that it is ready")
	}
	err := register(t, here, "com.example.late", registry.First, 9, callee)
	var refused *registry.Error
	if !errors.As(err, &refused) || refused.URI != wamp.ErrUnavailable {
		t.Errorf("a registration in the minority gives %v, want %s", err, wamp.ErrUnavailable)
	}
	if _, ok := nodes[0].Procedure(registry.ProcedureKey{Realm: "realm1", URI: "com.example.late"}); ok {
		t.Error("the refused registration is on the list")
	}
	if got := call(t, here, "com.example.first"); got != wamp.ErrUnavailable {
		t.Errorf("a call with the policy first got %q in the minority, want %s", got, wamp.ErrUnavailable)
	}
	if got := call(t, here, "com.example.random"); got != "here" {
		t.Errorf("a call with the policy random got %q in the minority, want the local callee's result", got)
	}
	if nodes[0].table.HasLease(time.Now()) {
		t.Error("HasLease = true in the minority, want false")
	}
	nodes[0].SetQuorum(1)
	testwait.Until(t, wamptest.Timeout, "the replica to be ready in a cluster of one", nodes[0].Joined)
	if got := call(t, here, "com.example.rotate"); got != "here" {
		t.Errorf("a round-robin call got %q after the majority returned, want the local callee's result", got)
	}
}

// A REGISTER that was granted just before the loss of the majority is refused, and so is a second one that the client sent behind it.
// Each gets one answer, and no record stays on the list.
func TestRegistrationsWithoutMajorityAreTakenBack(t *testing.T) {
	t.Parallel()
	nodes := startNodes(t, 3)
	for _, n := range nodes {
		n.SetQuorum(3)
	}
	n := nodes[0]
	testwait.Until(t, wamptest.Timeout, "the replica to reach a majority", func() bool {
		return n.Joined() && n.table.HasLease(time.Now()) && !n.table.OwnershipUnsure.Load()
	})
	uri := ""
	for i := 0; uri == ""; i++ {
		candidate := fmt.Sprintf("com.example.p%d", i)
		if n.table.Slots[registry.SlotOf(namehash.RegistrationID("realm1", wamp.Exact, candidate))].Active.Load() != 0 {
			uri = candidate
		}
	}
	answers := make(chan error, 4)
	k := registry.RecordKey{Realm: "realm1", URI: uri, Session: 7}
	// Stop the other nodes inside a step, so that this node grants the registration before it notices their loss.
	n.step(func(m *control.Machine) {
		nodes[1].shutdown()
		nodes[2].shutdown()
		for range 2 {
			m.Register(k, registry.RoundRobin, 0, &echo{}, func(_ wamp.ID, err error) { answers <- err })
		}
		m.EndStep()
		if _, ok := m.OwnRecord(k); !ok {
			t.Error("setup failed: the registration was not granted before the majority was lost")
		}
	})
	for range 2 {
		var refused *registry.Error
		if err := <-answers; !errors.As(err, &refused) || refused.URI != wamp.ErrUnavailable {
			t.Errorf("REGISTER without a majority gives %v, want %s", err, wamp.ErrUnavailable)
		}
	}
	if _, ok := n.Procedure(registry.ProcedureKey{Realm: "realm1", URI: uri}); ok {
		t.Error("the registration is still on the list")
	}
	n.step(func(m *control.Machine) { m.EndStep() })
	if len(answers) > 0 {
		t.Error("a REGISTER was answered twice")
	}
}
