package events

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/peer"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/fanout"
)

// This file connects package fanout, which has the protocol, with frames and links.

// Link is the state of the events on one link.
type Link struct {
	link   peer.Link
	outbox fanout.Outbox
}

// NewLink returns the state for a new link.
func NewLink(l peer.Link) *Link { return &Link{link: l} }

// Close releases the publishers that wait for the link, which has broken.
func (l *Link) Close() { l.outbox.Close() }

// Carrier is a link between routers that carries events.
type Carrier interface {
	Events() *Link
}

// ConfirmEvents implements fanout.Confirmer. Positions mean nothing on a later link, so it does not use sendTo.
func (l *Link) ConfirmEvents(realm string, position uint64) {
	peer.SendOn(l.link, &wire.Frame{Kind: wire.KindDelivered, Realm: realm, Seq: position})
}

// windowedLink returns the link to a member if it has windows for events.
func windowedLink(m *registry.Member) (*Link, bool) {
	current := m.Link.Load()
	if current == nil {
		return nil, false
	}
	carrier, ok := (*current).(Carrier)
	if !ok {
		return nil, false
	}
	l := carrier.Events()
	return l, l.link.Version() >= wire.ProtocolWindows
}

// sendEvent sends a frameEvent or frameKeep, which it modifies. It reports false if there is no link.
func sendEvent(from *fanout.Publisher, to registry.Receiver, f *wire.Frame) (sent bool) {
	awaitRoom(f.Via, to.Member)
	l, ok := windowedLink(to.Member)
	if !ok {
		f.SetMark(fanout.Mark{})
		return peer.Send(to.Member, f)
	}
	cost := fanout.Cost{Subscribers: to.Subscribers, Bytes: wire.Size(f)}
	l.outbox.Send(from, f.Via, f.Realm, cost, func(m fanout.Mark) {
		f.SetMark(m)
		sent = peer.SendOn(l.link, f)
	})
	return sent
}

// AwaitQueued waits until a frame to the members would arrive behind all events of the realm so far.
func AwaitQueued(ctx context.Context, realm string, to []*registry.Member) {
	for _, m := range to {
		if l, ok := windowedLink(m); ok {
			l.outbox.AwaitQueued(ctx, realm)
		}
	}
}

// onEvent handles a frameEvent or frameKeep from the reader of a link.
func (n *Router) onEvent(from *registry.Member, l *Link, f *wire.Frame) {
	mark := f.Mark()
	source := fanout.Source{Router: string(from.ID), Realm: f.Realm}
	if !n.inbox.MustQueue(source, mark) {
		n.deliverEvent(from, f)
		if mark.Confirm {
			l.ConfirmEvents(f.Realm, mark.Position)
		}
		return
	}
	own := f.Copy()
	n.inbox.Add(source, fanout.Event{Position: mark.Position, Bytes: wire.Size(own), Link: l, Deliver: func(via *backlog.Via) {
		own.Via = via
		n.deliverEvent(from, own)
	}})
}

func (n *Router) deliverEvent(from *registry.Member, f *wire.Frame) {
	if f.Kind == wire.KindKeep {
		n.config.Keep(f.Realm, eventIn(f))
		return
	}
	if room := n.config.Deliver(f.Realm, eventIn(f)); room != nil {
		n.reportSlow(from, topicKey{f.Realm, f.Text}, room)
	}
}

// publishWait is how long a publisher waits for room on the link to another replica.
const publishWait = 10 * time.Second

// awaitRoom waits while the link to a member is full.
func awaitRoom(via *backlog.Via, m *registry.Member) {
	if m.Full() {
		via.BeforeWait()
		ctx, cancel := context.WithTimeout(context.Background(), publishWait)
		_ = (*m.Link.Load()).WaitRoom(ctx) // a link without room for that long is closed anyway
		cancel()
	}
}
