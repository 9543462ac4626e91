package simulation

import (
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// orderFixture is a cluster of three routers with one caller of a roundrobin procedure. The caller's router is not the procedure's
// owner.
type orderFixture struct {
	*simNet
	owner, from, third *simNode
	order              calls.Order
}

const fixtureURI = "x.rotate"

func newOrderFixture() *orderFixture {
	s := &orderFixture{simNet: newSimNet(1)}
	nodes := []*simNode{s.start("a"), s.start("b"), s.start("c")}
	s.advance(2 * time.Second)
	ownerID := nodes[0].m.Table.Slots[registry.SlotOf(simID(fixtureURI))].Owner.Load().ID
	at := slices.IndexFunc(nodes, func(n *simNode) bool { return n.id == ownerID })
	s.owner = nodes[at]
	s.from = nodes[(at+1)%3]
	s.third = nodes[(at+2)%3]
	return s
}

func (s *orderFixture) advance(d time.Duration) { s.run(s.now.Add(d)) }

// register adds a callee of the procedure at a router.
func (s *orderFixture) register(n *simNode, session wamp.ID) *orderedCallee {
	callee := &orderedCallee{early: map[uint64]byte{}}
	k := registry.RecordKey{Realm: "realm1", URI: fixtureURI, Session: session}
	n.step(func(m *control.Machine) { registerCallee(m, k, registry.RoundRobin, callee, func(wamp.ID, error) {}) })
	return callee
}

// call sends a call with the payload n from the router s.from.
func (s *orderFixture) call(n byte) {
	c := numberedCall(n)
	c.URI = fixtureURI
	c.Order = &s.order
	s.from.realm.Call(c)
}

// delayFrames holds up the frames from one router to another, but not the control messages.
func (s *orderFixture) delayFrames(from, to *simNode, d time.Duration) {
	from.links[to.id].frames.arrives = s.now.Add(d)
}

// delayLists holds up the control messages from one router to another, but not the frames.
func (s *orderFixture) delayLists(from, to *simNode, d time.Duration) {
	from.links[to.id].control.arrives = s.now.Add(d)
}

// A call does not overtake an earlier call that the owner has returned. The owner returns call 1 after one callee has left and before
// the next has registered. Call 2 is made while the caller's router knows neither callee.
func TestCallsKeepTheirOrderWhileTheOnlyCalleeIsReplaced(t *testing.T) {
	t.Parallel()
	s := newOrderFixture()
	s.register(s.owner, 1)
	s.advance(time.Second)

	s.delayFrames(s.owner, s.from, 300*time.Millisecond)
	s.owner.step(func(m *control.Machine) { m.UnregisterAll(1) })
	s.call(1)
	s.advance(20 * time.Millisecond)
	s.delayLists(s.owner, s.from, 100*time.Millisecond)
	callee := s.register(s.owner, 2)
	s.call(2)
	s.advance(time.Second)
	if !slices.Equal(callee.got, []byte{1, 2}) {
		t.Errorf("the callee got the calls %v, want [1 2]", callee.got)
	}
}

// meteredCallee accepts as many calls as it has room for, and appends the first byte of each to a list that callees can share.
type meteredCallee struct {
	fullCallee
	room   int
	paused bool
	got    *[]byte
}

// Room implements calls.Callee, like the next method.
func (c *meteredCallee) Room(wamp.ID) (int, error) {
	switch {
	case c.paused:
		return 0, waiting.ErrPaused
	case c.room == 0:
		return 0, calls.ErrLimit
	}
	return c.room, nil
}

func (c *meteredCallee) SharedRoom(wamp.ID) (own, shared int, ok bool) {
	return c.room, waiting.Unlimited, true
}

func (c *meteredCallee) Deliver(d *calls.Delivery) error {
	if _, err := c.Room(d.Registration); err != nil {
		return err
	}
	c.room--
	*c.got = append(*c.got, d.Payload.Args[0])
	return nil
}

// keyFixture is an orderFixture whose procedure selects by key. All callees are at the router of the caller.
type keyFixture struct {
	*orderFixture
	// got lists the calls that the callees have accepted.
	got []byte
	// home is the callee that the caller's key selects, and others are the remaining callees. At first, no callee has room.
	home   *meteredCallee
	others []*meteredCallee
	// sessions has the session of each callee.
	sessions map[*meteredCallee]wamp.ID
}

// newKeyFixture registers the callees, and makes call 1 to find out which of them the key selects.
func newKeyFixture(callees int) *keyFixture {
	s := &keyFixture{orderFixture: newOrderFixture(), sessions: map[*meteredCallee]wamp.ID{}}
	key := registry.ProcedureKey{Realm: "realm1", URI: fixtureURI}
	declared := map[registry.ProcedureKey]registry.Declaration{key: {Invoke: registry.RoundRobin, Selection: registry.ByKey}}
	for _, n := range s.nodes {
		n.step(func(m *control.Machine) { m.SetDeclared(declared) })
	}
	var all []*meteredCallee
	for i := range callees {
		callee := &meteredCallee{room: 1, got: &s.got}
		all = append(all, callee)
		s.sessions[callee] = wamp.ID(1 + i)
		s.registerAs(fixtureURI, registry.RoundRobin, s.sessions[callee], callee)
	}
	s.callWithKey(fixtureURI, 1)
	for _, callee := range all {
		if callee.room == 0 {
			s.home = callee
		} else {
			s.others = append(s.others, callee)
		}
		callee.room = 0
	}
	return s
}

func (s *keyFixture) registerAs(uri string, invoke registry.Policy, session wamp.ID, callee control.Callee) {
	k := registry.RecordKey{Realm: "realm1", URI: uri, Session: session}
	s.from.step(func(m *control.Machine) { registerCallee(m, k, invoke, callee, func(wamp.ID, error) {}) })
	s.advance(100 * time.Millisecond)
}

func (s *keyFixture) callWithKey(uri string, n byte) {
	c := numberedCall(n)
	c.URI = uri
	c.Order = &s.order
	c.Key = 7
	s.from.realm.Call(c)
	s.advance(100 * time.Millisecond)
}

// giveRoom lets a callee take one more call.
func (s *keyFixture) giveRoom(callee *meteredCallee) {
	callee.room = 1
	s.advance(100 * time.Millisecond)
}

// Calls with one key keep their order while they wait for any of three callees. The first callee with room also has another procedure,
// for which an earlier call waits.
func TestCallsWithOneRoutingKeyKeepTheirOrderWhenTheyGoToOtherCallees(t *testing.T) {
	t.Parallel()
	s := newKeyFixture(3)
	s.registerAs("x.other", registry.First, s.sessions[s.others[0]], &echo{fail: calls.ErrBusy})

	s.callWithKey("x.other", 0)
	s.callWithKey(fixtureURI, 2)
	s.giveRoom(s.others[0])
	s.callWithKey(fixtureURI, 3)
	s.giveRoom(s.others[1])
	if !slices.Equal(s.got, []byte{1, 2, 3}) {
		t.Errorf("the callees got the calls %v, want [1 2 3]", s.got)
	}
}

// Calls of a key do not wait for a paused callee. The key's own callee is at its concurrency limit, and the other callee is paused
// because its router is stopping.
func TestCallsWithARoutingKeyWaitForTheirBusyCalleeInsteadOfOneAtAStoppingRouter(t *testing.T) {
	t.Parallel()
	s := newKeyFixture(2)
	s.others[0].paused = true

	s.callWithKey(fixtureURI, 2)
	s.giveRoom(s.home)
	s.callWithKey(fixtureURI, 3)
	s.giveRoom(s.home)
	if !slices.Equal(s.got, []byte{1, 2, 3}) {
		t.Errorf("the callees got the calls %v, want [1 2 3]", s.got)
	}
}

// While the router of the only callee is silent, a call waits instead of bouncing between the caller's router and the owner.
func TestCallWaitsInsteadOfBouncingBetweenRoutersWhileItsCalleesRouterDoesNotRespond(t *testing.T) {
	t.Parallel()
	for name, fromNotices := range map[string]bool{"all routers notice the missing responses": true, "only the router that chooses the callee notices the missing responses": false} {
		t.Run(name, func(t *testing.T) {
			s := newOrderFixture()
			callee := s.register(s.third, 1)
			s.advance(time.Second)
			returns := 0
			s.from.calls.OnRequeued = func(calls.Caller, waiting.Refusal) { returns++ }
			setSilent := func(silent bool) {
				s.owner.step(func(m *control.Machine) { m.SetLinkSilent(s.third.id, silent) })
				if fromNotices {
					s.from.step(func(m *control.Machine) { m.SetLinkSilent(s.third.id, silent) })
				}
			}

			setSilent(true)
			s.call(1)
			s.advance(200 * time.Millisecond)
			setSilent(false)
			s.advance(time.Second)
			most := 5
			if fromNotices {
				most = 1
			}
			if returns == 0 || returns > most || !slices.Equal(callee.got, []byte{1}) {
				t.Errorf("the call was returned %d times, want 1 to %d; the callee got %v, want [1]", returns, most, callee.got)
			}
		})
	}
}

// A call that uses a credit does not overtake an earlier call that goes through the owner. Calls 1 and 3 wait behind a call of another
// procedure, and call 2 of another caller waits for room. A second callee joins. Call 1 goes through the owner, and call 3 gets a
// credit that call 2 has asked for.
func TestDirectCallDoesNotOvertakeAnEarlierCallRoutedViaAThirdRouter(t *testing.T) {
	t.Parallel()
	s := &keyFixture{orderFixture: newOrderFixture()}
	full := &echo{fail: calls.ErrBusy}
	s.registerAs("x.other", registry.First, 1, full)
	s.registerAs(fixtureURI, registry.RoundRobin, 1, full)
	s.callWithKey("x.other", 0)
	s.call(1)
	ofOtherCaller := numberedCall(2)
	ofOtherCaller.URI = fixtureURI
	ofOtherCaller.Order = new(calls.Order)
	s.from.realm.Call(ofOtherCaller)
	s.advance(100 * time.Millisecond)
	s.call(3)

	s.delayFrames(s.from, s.owner, 200*time.Millisecond)
	joins := &meteredCallee{room: 3, got: &s.got}
	k := registry.RecordKey{Realm: "realm1", URI: fixtureURI, Session: 2}
	s.third.step(func(m *control.Machine) { registerCallee(m, k, registry.RoundRobin, joins, func(wamp.ID, error) {}) })
	s.advance(time.Second)
	if !slices.Equal(s.got, []byte{1, 2, 3}) {
		t.Errorf("the callee got the calls %v, want [1 2 3]", s.got)
	}
}

// A call whose callee does not read goes to another callee at once, if no later call of its caller can have arrived there.
// Otherwise call 3 would overtake it, and it would follow when the stalled callee leaves.
func TestCallLeavesAStalledCalleeThatGotAllLaterCalls(t *testing.T) {
	t.Parallel()
	s := &keyFixture{orderFixture: newOrderFixture()}
	stalled := &echo{fail: calls.ErrBusy}
	registerStalled := func(uri string, invoke registry.Policy) {
		k := registry.RecordKey{Realm: "realm1", URI: uri, Session: 1}
		s.third.step(func(m *control.Machine) { registerCallee(m, k, invoke, stalled, func(wamp.ID, error) {}) })
		s.advance(100 * time.Millisecond)
	}
	registerStalled(fixtureURI, registry.RoundRobin)
	registerStalled("x.single", registry.Single)
	s.registerAs(fixtureURI, registry.RoundRobin, 2, &meteredCallee{room: 2, got: &s.got})
	s.advance(time.Second)

	s.call(1)
	s.callWithKey("x.single", 2)
	s.call(3)
	s.advance(100 * time.Millisecond)
	s.third.step(func(m *control.Machine) { m.UnregisterAll(1) })
	s.advance(time.Second)
	if !slices.Equal(s.got, []byte{1, 3}) {
		t.Errorf("the other callee got the calls %v, want [1 3]", s.got)
	}
}
