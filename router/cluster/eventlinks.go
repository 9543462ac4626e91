package cluster

import (
	"context"

	"github.com/wamp-operator/wamp-operator/router/cluster/link"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/fanout"
)

// This file connects package fanout, which has the protocol, with frames and links.

const (
	// protocolWindows is the first version with marks on events, and with frameDelivered.
	protocolWindows = 6
	// frameDelivered confirms the events of a realm up to the position in seq.
	frameDelivered frameKind = 64
)

// mark returns the mark of a frameEvent or frameKeep.
func (f *frame) mark() fanout.Mark {
	return fanout.Mark{Position: f.seq, Queued: f.progress, Confirm: f.credited}
}

func (f *frame) setMark(m fanout.Mark) {
	f.seq = m.Position
	f.progress = m.Queued
	f.credited = m.Confirm
}

// eventLink is the state of the events on one link.
type eventLink struct {
	link   *link.Link
	outbox fanout.Outbox
}

// ConfirmEvents implements fanout.Confirmer. Positions mean nothing on a later link, so it does not use sendTo.
func (l *eventLink) ConfirmEvents(realm string, position uint64) {
	f := &frame{kind: frameDelivered, realm: realm, seq: position}
	l.link.SendFrame(nil, frameSize(f), func(dst []byte) ([]byte, error) { return appendFrame(dst, f), nil })
}

// windowedLink returns the link to a member if it has windows for events.
func windowedLink(m *registry.Member) (frameLink, bool) {
	current := m.Link.Load()
	if current == nil {
		return frameLink{}, false
	}
	l, ok := (*current).(frameLink)
	return l, ok && l.Version() >= protocolWindows
}

// sendEvent sends a frameEvent or frameKeep, which it modifies. It reports false if there is no link.
func sendEvent(from *fanout.Publisher, to registry.Receiver, f *frame) (sent bool) {
	awaitRoom(f.via, to.Member)
	l, ok := windowedLink(to.Member)
	if !ok {
		f.setMark(fanout.Mark{})
		return sendTo(to.Member, f)
	}
	cost := fanout.Cost{Subscribers: to.Subscribers, Bytes: frameSize(f)}
	l.events.outbox.Send(from, f.via, f.realm, cost, func(m fanout.Mark) {
		f.setMark(m)
		sent = l.send(f)
	})
	return sent
}

// awaitQueuedEvents waits until a frame to the members would arrive behind all events of the realm so far.
func (r *Realm) awaitQueuedEvents(ctx context.Context, to []*registry.Member) {
	for _, m := range to {
		if l, ok := windowedLink(m); ok {
			l.events.outbox.AwaitQueued(ctx, r.name)
		}
	}
}

// onEvent handles a frameEvent or frameKeep from the reader of a link.
func (n *Node) onEvent(from *registry.Member, l *eventLink, f *frame) {
	mark := f.mark()
	source := fanout.Source{Router: string(from.ID), Realm: f.realm}
	if !n.events.MustQueue(source, mark) {
		n.deliverEvent(from, f)
		if mark.Confirm {
			l.ConfirmEvents(f.realm, mark.Position)
		}
		return
	}
	own := f.clone()
	n.events.Add(source, fanout.Event{Position: mark.Position, Bytes: frameSize(own), Link: l, Deliver: func(via *backlog.Via) {
		own.via = via
		n.deliverEvent(from, own)
	}})
}

func (n *Node) deliverEvent(from *registry.Member, f *frame) {
	if f.kind == frameKeep {
		n.host.Keep(f.realm, f.event())
		return
	}
	if room := n.host.Event(f.realm, f.event()); room != nil {
		n.reportSlow(from, topicKey{f.realm, f.text}, room)
	}
}
