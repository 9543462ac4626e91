package core

import (
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// LinkTo returns the link in use to a member, or nil. The core must be locked.
func (c *Core) LinkTo(id member.ID) Link { return c.links[id] }

// linkedMembers returns the members with a link, in a fixed order.
func (c *Core) linkedMembers() (members []*registry.Member) {
	for _, p := range c.Machine.Peers {
		if c.links[p.ID] != nil {
			members = append(members, p.Member)
		}
	}
	return members
}

// LinkUp begins to use a link, and returns its member. If another link to that member is still in use, it
// changes nothing and returns that link, which the caller must end with LinkDown first.
func (c *Core) LinkUp(id member.ID, replica string, l Link) (to *registry.Member, old Link) {
	c.Step(func(m *control.Machine) {
		old = c.links[id]
		if old != nil {
			return
		}
		c.links[id] = l
		peer := m.AddPeer(id, replica)
		peer.Protocol = l.Version()
		to = peer.Member
		var current registry.Link = l
		to.Link.Store(&current)
		to.LastConfirmed.Store(0)
		c.Calls.LinkUp(to)
		m.LinkUp(id, replica)
	})
	return to, old
}

// LinkDown ends the use of a link on which nothing more arrives, and answers the calls that are lost with it.
// It returns the member, or nil if the link was not in use.
//
// Removing the link and informing the state machine are atomic. Otherwise a new link could come up in between, and the
// machine would consider that new link broken.
func (c *Core) LinkDown(id member.ID, l Link) (lost *registry.Member) {
	var last uint64
	c.Step(func(m *control.Machine) {
		if c.links[id] != l {
			return
		}
		delete(c.links, id)
		lost = m.Peer(id).Member
		last = c.Calls.LastNumber()
		done := c.fences.Drop(lost)
		m.LinkDown(id)
		for _, fence := range done {
			m.FenceDone(fence)
		}
	})
	if lost != nil {
		c.Calls.LinkDown(lost, last)
	}
	return lost
}

// ReceiveMessages passes another router's control messages to the state machine. It splits large amounts into batches, and
// releases the mutex between them.
func (c *Core) ReceiveMessages(from member.ID, messages []control.Message) {
	for len(messages) > 0 {
		c.Step(func(m *control.Machine) { messages = m.Receive(from, messages) })
	}
}

// ReceiveFrame handles a frame that concerns calls, a fence (a marker whose answer shows that earlier calls have arrived),
// or the answer to a fence. Only that answer needs the core's mutex.
func (c *Core) ReceiveFrame(from *registry.Member, f *wire.Frame) {
	switch f.Kind {
	case wire.KindFence:
		wire.Send(from, nil, wire.FenceAck(f.Fence()))
	case wire.KindFenceAck:
		fence := f.FenceAck().Number
		c.Step(func(m *control.Machine) {
			if c.fences.RecordAnswer(fence, from) {
				m.FenceDone(fence)
			}
		})
	default:
		c.Calls.Receive(from, f)
	}
}
