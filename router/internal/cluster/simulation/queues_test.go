package simulation

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// slotCallee is a callee with a concurrency limit that never answers a call.
type slotCallee struct {
	fullCallee
	node  *simNode
	limit int
	got   []byte // the first byte of each call
}

func (c *slotCallee) Load(wamp.ID) (open, limit int) { return len(c.node.pending), c.limit }

func (c *slotCallee) Room(wamp.ID) (int, error) {
	room := cmp.Or(c.limit, waiting.Unlimited) - len(c.node.pending)
	if room <= 0 {
		return 0, calls.ErrLimit
	}
	return room, nil
}

func (c *slotCallee) SharedRoom(registration wamp.ID) (own, shared int, ok bool) {
	own, _ = c.Room(registration)
	return own, waiting.Unlimited, true
}

func (c *slotCallee) Interrupt(i *calls.Interruption) bool {
	return c.node.removePendingCall(i.Caller)
}

func (c *slotCallee) Deliver(d *calls.Delivery) error {
	if len(c.node.pending) >= c.limit {
		return calls.ErrLimit
	}
	c.node.pending, c.got = append(c.node.pending, simPending{c, d.Caller}), append(c.got, d.Payload.Args[0])
	return nil
}

// newLimitedCalleeCluster returns a network, a replica for callers, and a callee with a concurrency of 1 at another replica.
func newLimitedCalleeCluster() (*simNet, *simNode, *slotCallee) {
	s := newSimNet(1)
	a, callee := s.start("a"), &slotCallee{node: s.start("b"), limit: 1}
	s.run(s.now.Add(2 * time.Second))
	k := registry.RecordKey{Realm: "realm1", URI: "x.slot", Session: 1}
	callee.node.step(func(m *control.Machine) { registerCallee(m, k, registry.First, callee, func(wamp.ID, error) {}) })
	s.run(s.now.Add(time.Second))
	return s, a, callee
}

func numberedCall(n byte) *calls.Call {
	return &calls.Call{URI: "x.slot", Caller: &holdCaller{answered: make(chan *calls.Answer, 1)}, Payload: wamp.Payload{Args: []byte{n}}}
}

func TestCalleeGetsTheNextQueuedCallEvenIfTheCancellationOfItsOpenCallIsLost(t *testing.T) {
	t.Parallel()
	s, a, callee := newLimitedCalleeCluster()
	first := numberedCall(1)
	a.realm.Call(first)
	a.realm.Call(numberedCall(2))
	a.calls.Drop(first.Caller.(*holdCaller).number)
	s.run(s.now.Add(5 * calls.OrphanCheckInterval))
	if !slices.Equal(callee.got, []byte{1, 2}) || len(callee.node.pending) != 1 {
		t.Errorf("the callee got the calls %v and has %d open, want [1 2] and 1", callee.got, len(callee.node.pending))
	}
	if lines, gates := a.calls.QueueCount(), callee.node.calls.ArbiterCount(); lines+gates != 0 {
		t.Errorf("%d queues and %d arbiters are left, want none", lines, gates)
	}
}

func TestResentCallIsDeliveredBeforeQueuedCalls(t *testing.T) {
	t.Parallel()
	s, a, callee := newLimitedCalleeCluster()
	a.realm.Call(numberedCall(1))
	a.realm.Call(numberedCall(3))
	s.run(s.now.Add(time.Second))
	lost := numberedCall(2)
	lost.Lost, callee.limit = 1, 3
	a.realm.Retry(lost)
	if s.run(s.now.Add(time.Second)); !slices.Equal(callee.got, []byte{1, 2, 3}) {
		t.Errorf("the callee got the calls %v, want [1 2 3]", callee.got)
	}
}

func TestResentCallIsDeliveredBeforeNewerCallsOfAnotherRouter(t *testing.T) {
	t.Parallel()
	s, a, callee := newLimitedCalleeCluster()
	c := s.start("c")
	s.run(s.now.Add(2 * time.Second))
	for n, from := range []*simNode{a, a, c} {
		from.realm.Call(numberedCall(byte(n)))
		s.run(s.now.Add(time.Second))
	}
	lost := numberedCall(3)
	lost.Lost = 1
	a.realm.Retry(lost)
	s.run(s.now.Add(2 * time.Second)) // long enough for the routers to repeat their credit requests
	callee.limit = 2
	s.run(s.now.Add(time.Second))
	if !slices.Equal(callee.got, []byte{0, 3}) {
		t.Errorf("the callee got the calls %v, want [0 3]", callee.got)
	}
}

func TestOldestQueuedCallOfAnyRouterIsNextWhenAQueuedCallIsCanceled(t *testing.T) {
	t.Parallel()
	s, a, callee := newLimitedCalleeCluster()
	c := s.start("c")
	s.run(s.now.Add(2 * time.Second))
	call := func(from *simNode, n byte) *holdCaller {
		made := numberedCall(n)
		from.realm.Call(made)
		s.run(s.now.Add(100 * time.Millisecond))
		return made.Caller.(*holdCaller)
	}
	call(a, 1)
	canceled := call(a, 2)
	call(c, 3)
	call(a, 4)
	canceled.closed = true
	a.realm.Cancel(canceled.number, &calls.Interruption{Caller: canceled})
	callee.node.pending = nil
	s.run(s.now.Add(200 * time.Millisecond))
	if !slices.Equal(callee.got, []byte{1, 3}) {
		t.Errorf("the callee got the calls %v, want [1 3]", callee.got)
	}
}

func TestQueuedCallGetsItsFullHoldTimeAfterItsCalleeLeaves(t *testing.T) {
	t.Parallel()
	const hold = 2 * time.Second
	s, a, callee := newLimitedCalleeCluster()
	key := registry.ProcedureKey{Realm: "realm1", Match: wamp.Exact, URI: "x.slot"}
	declared := map[registry.ProcedureKey]registry.Declaration{key: {Invoke: registry.First, Hold: hold}}
	for _, n := range s.nodes {
		n.step(func(m *control.Machine) { m.SetDeclared(declared) })
	}
	link := a.links[callee.node.id].pair
	link.slow = 80 * time.Millisecond
	refused := numberedCall(2)
	a.realm.Call(numberedCall(1))
	a.realm.Call(refused)
	s.run(s.now.Add(time.Second))
	link.slow = time.Millisecond
	s.run(s.now.Add(time.Second))

	callee.node.step(func(m *control.Machine) { m.UnregisterAll(1) })
	answers := refused.Caller.(*holdCaller).answered
	s.run(s.now.Add(hold * 97 / 100)) // stop just short of the hold, to allow for clock drift
	if len(answers) != 0 {
		t.Fatalf("the call ended before its hold was over: %s", (<-answers).Error)
	}
	s.run(s.now.Add(hold / 10))
	if len(answers) != 1 {
		t.Error("the call still waits after its hold")
	}
}

// orderedCallee records the first byte of each call when the call may be invoked. It answers no call.
type orderedCallee struct {
	fullCallee
	early map[uint64]byte
	got   []byte
}

func (c *orderedCallee) Deliver(d *calls.Delivery) error {
	if d.Early {
		c.early[d.Ticket] = d.Payload.Args[0]
	} else {
		c.got = append(c.got, d.Payload.Args[0])
	}
	return nil
}

func (c *orderedCallee) Release(_ wamp.ID, ticket uint64) func() {
	c.got = append(c.got, c.early[ticket])
	return nil
}

func TestResentCallDoesNotOvertakeAnEarlierCall(t *testing.T) {
	t.Parallel()
	s := newSimNet(1)
	nodes := []*simNode{s.start("a"), s.start("b"), s.start("c")}
	s.run(s.now.Add(2 * time.Second))
	ownerID := nodes[0].m.Table.Slots[registry.SlotOf(simID("x.rotate"))].Owner.Load().ID
	others := slices.DeleteFunc(nodes, func(n *simNode) bool { return n.id == ownerID })
	from := others[0]
	callee := &orderedCallee{early: map[uint64]byte{}}
	register := func(uri string, invoke registry.Policy, session wamp.ID) {
		k := registry.RecordKey{Realm: "realm1", URI: uri, Session: session}
		others[1].step(func(m *control.Machine) { registerCallee(m, k, invoke, callee, func(wamp.ID, error) {}) })
	}
	register("x.slot", registry.First, 1)
	register("x.rotate", registry.RoundRobin, 1)
	register("x.rotate", registry.RoundRobin, 2)
	s.run(s.now.Add(time.Second))
	from.links[ownerID].pair.slow = 50 * time.Millisecond

	earlier := numberedCall(1)
	earlier.URI = "x.rotate"
	earlier.Order = new(calls.Order)
	from.realm.Call(earlier)
	lost := numberedCall(2)
	lost.Lost = 1
	lost.Order = earlier.Order
	from.realm.Retry(lost)
	s.run(s.now.Add(500 * time.Millisecond))
	if !slices.Equal(callee.got, []byte{1, 2}) {
		t.Errorf("the callee got the calls %v, want [1 2]", callee.got)
	}
}
