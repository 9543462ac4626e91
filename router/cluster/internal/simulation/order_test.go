package simulation

import (
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// orderScene is a cluster of three routers with one caller of a roundrobin procedure, which is not at its owner.
type orderScene struct {
	*simNet
	owner, from, third *simNode
	order              cluster.Order
}

const sceneURI = "x.rotate"

func newOrderScene() *orderScene {
	s := &orderScene{simNet: newSimNet(1)}
	nodes := []*simNode{s.start("a"), s.start("b"), s.start("c")}
	s.pass(2 * time.Second)
	ownerID := nodes[0].m.Table.Slots[registry.SlotOf(simID(sceneURI))].Owner.Load().ID
	at := slices.IndexFunc(nodes, func(n *simNode) bool { return n.id == ownerID })
	s.owner = nodes[at]
	s.from = nodes[(at+1)%3]
	s.third = nodes[(at+2)%3]
	return s
}

func (s *orderScene) pass(d time.Duration) { s.run(s.now.Add(d)) }

// register adds a callee of the procedure at a router.
func (s *orderScene) register(n *simNode, session wamp.ID) *orderedCallee {
	callee := &orderedCallee{early: map[cluster.Caller]byte{}}
	k := registry.RecordKey{Realm: "realm1", URI: sceneURI, Session: session}
	n.step(func(m *control.Machine) { requestPlace(m, k, registry.RoundRobin, callee, func(wamp.ID, error) {}) })
	return callee
}

// call makes the next call of the caller.
func (s *orderScene) call(n byte) {
	c := slotCall(n)
	c.URI = sceneURI
	c.Order = &s.order
	s.from.realm.Call(c)
}

// delayFrames holds up the frames from one router to another, but not the control messages.
func (s *orderScene) delayFrames(from, to *simNode, d time.Duration) {
	from.links[to.id].frames = s.now.Add(d)
}

// delayLists holds up the control messages from one router to another, but not the frames.
func (s *orderScene) delayLists(from, to *simNode, d time.Duration) {
	from.links[to.id].control = s.now.Add(d)
}

// The owner returns a call between two callees. The next call is made while its router knows neither.
func TestCallForAnUnknownCalleeStaysBehindAReturnedCall(t *testing.T) {
	t.Parallel()
	s := newOrderScene()
	s.register(s.owner, 1)
	s.pass(time.Second)

	s.delayFrames(s.owner, s.from, 300*time.Millisecond)
	s.owner.step(func(m *control.Machine) { m.UnregisterAll(1) })
	s.call(1)
	s.pass(20 * time.Millisecond)
	s.delayLists(s.owner, s.from, 100*time.Millisecond)
	callee := s.register(s.owner, 2)
	s.call(2)
	s.pass(time.Second)
	if !slices.Equal(callee.got, []byte{1, 2}) {
		t.Errorf("the callee got %v", callee.got)
	}
}

// meteredCallee takes as many calls as it has room for, and adds their first bytes to a list that it shares with others.
type meteredCallee struct {
	fullCallee
	room int
	got  *[]byte
}

func (c *meteredCallee) Load(wamp.ID) (open, limit int) { return 1, 1 + c.room }

func (c *meteredCallee) Deliver(d *cluster.Delivery) error {
	if c.room == 0 {
		return cluster.ErrLimit
	}
	c.room--
	*c.got = append(*c.got, d.Payload.Args[0])
	return nil
}

// A key waits for any of three callees. The first one with room has another procedure, for which an earlier call waits.
func TestCallsOfAMovedKeyKeepTheirOrder(t *testing.T) {
	t.Parallel()
	s := newOrderScene()
	key := registry.ProcedureKey{Realm: "realm1", URI: sceneURI}
	declared := map[registry.ProcedureKey]registry.Declaration{key: {Invoke: registry.RoundRobin, Selection: registry.ByKey}}
	for _, n := range s.nodes {
		n.step(func(m *control.Machine) { m.SetDeclared(declared) })
	}
	register := func(uri string, invoke registry.Policy, session int, callee cluster.Callee) {
		k := registry.RecordKey{Realm: "realm1", URI: uri, Session: wamp.ID(1 + session)}
		s.from.step(func(m *control.Machine) { requestPlace(m, k, invoke, callee, func(wamp.ID, error) {}) })
		s.pass(100 * time.Millisecond)
	}
	call := func(uri string, n byte) {
		c := slotCall(n)
		c.URI = uri
		c.Order = &s.order
		c.Key = 7
		s.from.realm.Call(c)
		s.pass(100 * time.Millisecond)
	}
	var got []byte
	callees := []*meteredCallee{{room: 1, got: &got}, {room: 1, got: &got}, {room: 1, got: &got}}
	for session, callee := range callees {
		register(sceneURI, registry.RoundRobin, session, callee)
	}
	call(sceneURI, 1)
	home := slices.IndexFunc(callees, func(c *meteredCallee) bool { return c.room == 0 })
	second := (home + 1) % 3
	third := (home + 2) % 3
	callees[second].room = 0
	callees[third].room = 0
	register("x.other", registry.First, second, &echo{fail: cluster.ErrBusy})

	call("x.other", 0)
	call(sceneURI, 2)
	callees[second].room = 1
	s.pass(100 * time.Millisecond)
	call(sceneURI, 3)
	callees[third].room = 1
	s.pass(100 * time.Millisecond)
	if !slices.Equal(got, []byte{1, 2, 3}) {
		t.Errorf("the callees got %v", got)
	}
}
