package simulation

import (
	"encoding/binary"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/calls"
	"github.com/wamp-operator/wamp-operator/router/cluster/link"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// simClient is a session that calls. Its calls are handed to the cluster one after the other, as by the goroutine that
// reads its connection.
type simClient struct {
	node    *simNode
	number  int // among those of the node
	order   cluster.Order
	waiting []*simCall
	last    int
	arrived map[*simNode]int // the last call that callees at a replica got
}

// client returns one at a member that does not wait.
func (w *simWorld) client(n *simNode) *simClient {
	if w.clients == nil {
		w.clients = map[*simNode][]*simClient{}
	}
	free := slices.DeleteFunc(slices.Clone(w.clients[n]), func(s *simClient) bool { return len(s.waiting) > 0 })
	if len(free) < 3 {
		s := &simClient{node: n, number: len(w.clients[n]) + 1, arrived: map[*simNode]int{}}
		w.clients[n], free = append(w.clients[n], s), append(free, s)
	}
	return free[w.net.random.IntN(len(free))]
}

func (s *simClient) call(c *simCall) {
	c.client = s
	if s.waiting = append(s.waiting, c); len(s.waiting) == 1 {
		s.next(&cluster.Call{URI: c.uri, Caller: c, Payload: c.payload, Order: &s.order})
	}
}

func (s *simClient) next(call *cluster.Call) {
	c := s.waiting[0]
	if c.place == 0 {
		s.last++
		c.place, c.begun, c.pauses = s.last, s.node.net.now, s.node.pauses
	}
	if c.Open() && s.node.realm.Call(call) != nil {
		s.node.later(calls.RoutePause, func() { s.next(call) })
		return
	}
	if s.waiting = s.waiting[1:]; len(s.waiting) > 0 {
		c = s.waiting[0]
		s.next(&cluster.Call{URI: c.uri, Caller: c, Payload: c.payload, Order: &s.order})
	}
}

// judgeOrder checks P7 when a callee gets a call: it comes before all later calls of its caller. Excepted are calls that
// were sent back, held or canceled, those that took so long that a replica on their way may have been silent, and those that
// an owner had while it had no links to the callee's replica: nothing waits for what comes from there.
func (w *simWorld) judgeOrder(c *simCallee, call *simCall) {
	s := call.client
	if s == nil || call.displaced || !call.Open() || w.net.now.Sub(call.begun) > link.SilentAfter-link.HeartbeatInterval {
		return
	}
	w.net.note("%s: call %d of client %d at %s, begun %v", c.node.id, call.place, s.number, s.node.id, call.begun.Format("05.000000"))
	if last := s.arrived[c.node]; last > call.place {
		if w.linkedOnTheWay(call) {
			return
		}
		w.net.fail("P7: call %d of a caller at %s came to %s (%s) behind its call %d", call.place, s.node.id, c.node.id, c.uri, last)
	}
	s.arrived[c.node] = call.place
	w.stats.Ordered++
}

// linkedOnTheWay reports whether the links on which an owner sent a call on came up after the call began.
func (w *simWorld) linkedOnTheWay(call *simCall) bool {
	return slices.ContainsFunc(w.turns[call.uri], func(t *simTurn) bool {
		return t.call == call && t.link != nil && t.link.pair.begun.After(call.begun)
	})
}

// displaced notes that a call has lost its place among those of its caller.
func (w *simWorld) displaced(c cluster.Caller) {
	if call, ok := c.(*simCall); ok {
		call.displaced = true
	}
}

// keepBack keeps a call until Release.
func (c *simCallee) keepBack(d *cluster.Delivery) {
	own := *d
	own.Details, own.Payload, own.Tried = d.Details.Clone(), d.Payload.Clone(), slices.Clone(d.Tried)
	c.node.pending = append(c.node.pending, simPending{c, d.Caller})
	c.early = append(c.early, own)
	c.w.stats.KeptBack++
}

// Release implements Callee.
func (c *simCallee) Release(_ wamp.ID, caller cluster.Caller) {
	at := slices.IndexFunc(c.early, func(d cluster.Delivery) bool { return d.Caller == caller })
	if at < 0 {
		return
	}
	d := c.early[at]
	c.early = slices.Delete(c.early, at, at+1)
	if c.node.settle(caller) && d.Caller.Open() {
		c.get(&d, c.w.calls[binary.BigEndian.Uint64(d.Payload.Args)])
	}
}
