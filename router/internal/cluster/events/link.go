package events

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/fanout"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// Link holds the flow control and fragmentation state for the events on one link to another router.
type Link struct {
	link   wire.Link
	outbox fanout.Outbox
	// fragmentLocks serializes the sending of large payloads in fragments, and reassembly collects the received fragments;
	// see fragments.go.
	fragmentLocks fragmentLocks
	reassembly    reassemblyBuffers
}

// NewLink returns the state for a new link.
func NewLink(l wire.Link) *Link { return &Link{link: l} }

// Close unblocks the publishers that wait for the broken link, and frees its buffers. The link's reader must have ended.
func (l *Link) Close() {
	l.outbox.Close()
	l.reassembly.drop()
}

// LinkProvider is implemented by a connection between routers that carries events. Events returns its flow-control state.
type LinkProvider interface {
	Events() *Link
}

// ConfirmEvents acknowledges the realm's events up to position to their sender. Positions are specific to one link, so the
// acknowledgement is sent on l even if a newer link exists. It implements fanout.Confirmer.
func (l *Link) ConfirmEvents(realm string, position uint64) {
	wire.SendOn(l.link, nil, wire.EventsAck{Realm: realm, Position: position})
}

// flowControlledLink returns the event state of the current link to m. It reports false if there is no link, or the link has no
// flow control for events.
func flowControlledLink(m *registry.Member) (*Link, bool) {
	current := m.Link.Load()
	if current == nil {
		return nil, false
	}
	carrier, ok := (*current).(LinkProvider)
	if !ok {
		return nil, false
	}
	return carrier.Events(), true
}

// send sends event to another router, and reports false if there is no link. If kept is true, the event is sent as a
// wire.StoredEvent, for the receiver to store instead of deliver.
func send(from *fanout.Publisher, via *backlog.Via, to registry.Receiver, event wire.Event, kept bool) (sent bool) {
	waitWhileLinkFull(via, to.Member)
	f := frameOf(&event, kept)
	l, ok := flowControlledLink(to.Member)
	if !ok {
		return wire.Send(to.Member, via, f)
	}
	cost := fanout.Cost{Subscribers: to.Subscribers, Bytes: wire.Size(&f)}
	if from != nil && event.Payload.Size() > largePayload {
		via.BeforeWait()
		unlock := l.fragmentLocks.lock(event.Realm)
		defer unlock()
		l.sendFragments(from, via, &event)
	}
	l.outbox.Send(from, via, event.Realm, cost, func(header fanout.Header) {
		event.Header = header
		sent = wire.SendOn(l.link, via, frameOf(&event, kept))
	})
	return sent
}

func frameOf(event *wire.Event, kept bool) wire.Frame {
	if kept {
		return wire.StoredEvent(*event).Frame()
	}
	return event.Frame()
}

// AwaitQueued blocks until all events that realm has published so far are queued on the links to the given routers, so that
// a later frame cannot overtake them.
func AwaitQueued(ctx context.Context, realm string, to []*registry.Member) {
	for _, m := range to {
		l, ok := flowControlledLink(m)
		if ok {
			l.outbox.AwaitQueued(ctx, realm)
		}
	}
}

// publishWait is how long a publisher waits while the link to another router is full.
const publishWait = 10 * time.Second

// waitWhileLinkFull waits while the link to the router m is full, for at most publishWait.
func waitWhileLinkFull(via *backlog.Via, m *registry.Member) {
	if m.Full() {
		via.BeforeWait()
		ctx, cancel := context.WithTimeout(context.Background(), publishWait)
		_ = (*m.Link.Load()).WaitRoom(ctx) // a link that stays full for that long is closed anyway
		cancel()
	}
}
