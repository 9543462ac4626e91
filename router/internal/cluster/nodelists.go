package cluster

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/link"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip"
)

// A whole list travels by memberlist's push/pull, and the link gives it a place in the order of the control messages:
//
//  1. On a new link, each router invites the other to push its lists (control.ListInvitation).
//  2. The sender pushes the list. Meanwhile, the messages that must follow it wait in its control.ListTransfer.
//  3. The sender puts a marker on the link (control.PushedList), which the receiver replaces by the list.
//
// Without an invitation, on a relayed link, or after a failed exchange, the list itself takes the place of the marker. So
// the state machine receives the same messages either way.

// ListCounts counts whole lists by the way that they took.
type ListCounts struct{ PushPull, Link uint64 }

// WholeLists returns how many whole lists this router has sent and received.
func (n *Node) WholeLists() (sent, received ListCounts) {
	return n.lists.sent.load(), n.lists.received.load()
}

type listCounters struct{ pushPull, link atomic.Uint64 }

func (c *listCounters) load() ListCounts {
	return ListCounts{PushPull: c.pushPull.Load(), Link: c.link.Load()}
}

// nodeLists is the state of whole lists that outlasts a link.
type nodeLists struct {
	sent, received listCounters
	// missed maps a replica's name to its member.ID if its last pushed list did not arrive, although the exchanges succeeded.
	// That breaks the link. The next link has no invitation, so that the fault cannot repeat forever.
	missed sync.Map
}

// listCarrier sends and receives the whole lists of one link.
type listCarrier struct {
	node *Node
	link *link.Link
	// ctx ends when the link has ended.
	ctx    context.Context
	cancel context.CancelFunc
	// inbox is nil if this router has not invited the other one, and invitation is nil in the opposite case.
	inbox      *gossip.Inbox
	invitation atomic.Pointer[gossip.Invitation]
	// lastSent and lastReceived number the link's whole lists, whichever way they take. So the two ends agree on each number.
	// The state machine starts one transfer at a time, and one goroutine receives.
	lastSent, lastReceived uint64
}

// newListCarrier returns the carrier for a new link, which the caller must close. It queues the invitation, which has to
// precede Greet: the answer to Greet may be a list.
func (n *Node) newListCarrier(l *nodeLink) *listCarrier {
	c := &listCarrier{node: n, link: l.Link}
	c.ctx, c.cancel = context.WithCancel(n.ctx)
	missed, _ := n.lists.missed.LoadAndDelete(l.Replica)
	if missed == l.To {
		return c
	}
	inbox, err := n.gossip.OpenInbox()
	if err != nil {
		n.logger.Warn("cannot receive lists by push/pull; the link carries them", "member", l.To, "error", err)
		return c
	}
	c.inbox = inbox
	l.SendMessage(&control.ListInvitation{Address: inbox.Invitation.Address, Key: inbox.Invitation.Key, Inbox: inbox.Invitation.Inbox})
	return c
}

func (c *listCarrier) close() {
	c.cancel()
	if c.inbox != nil {
		c.inbox.Close()
	}
}

// push sends an encoded list by push/pull, and returns its marker. It returns nil if the link has to carry the list.
func (c *listCarrier) push(list []byte) *control.PushedList {
	c.lastSent++
	if to := c.invitation.Load(); to != nil && c.link.Direct() {
		parts, err := c.node.gossip.PushList(c.ctx, to, c.lastSent, list)
		if err == nil {
			c.node.lists.sent.pushPull.Add(1)
			return &control.PushedList{Parts: parts}
		}
		if c.ctx.Err() == nil {
			c.node.logger.Warn("push/pull failed; the link carries the list of registrations", "member", c.link.To, "address", to.Address, "error", err)
		}
	}
	if c.ctx.Err() == nil {
		c.node.lists.sent.link.Add(1)
	}
	return nil
}

// receive returns the message that the state machine gets for a message from the link, or nil if it gets none.
func (c *listCarrier) receive(msg control.Message) (control.Message, error) {
	switch msg := msg.(type) {
	case *control.ListInvitation:
		c.invitation.Store(&gossip.Invitation{Address: msg.Address, Key: msg.Key, Inbox: msg.Inbox})
		return nil, nil
	case *control.PushedList:
		return c.take(msg)
	case *control.WholeList:
		c.lastReceived++
		if c.inbox != nil {
			c.inbox.Discard(c.lastReceived) // a failed push may have left parts
		}
		c.node.lists.received.link.Add(1)
	}
	return msg, nil
}

// take returns the list that a marker refers to.
func (c *listCarrier) take(marker *control.PushedList) (control.Message, error) {
	if c.inbox == nil {
		return nil, errors.New("the router has pushed a list without an invitation")
	}
	c.lastReceived++
	encoded, err := c.inbox.Take(c.lastReceived, marker.Parts, c.link.Done)
	if err != nil {
		c.node.lists.missed.Store(c.link.Replica, c.link.To)
		return nil, err
	}
	c.node.lists.received.pushPull.Add(1)
	return control.ParseWholeList(encoded)
}
