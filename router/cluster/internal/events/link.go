package events

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/peer"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/fanout"
)

// Link is the state of the events on one link.
type Link struct {
	link   peer.Link
	outbox fanout.Outbox
	// See fragments.go.
	turns      fragmentTurns
	assemblies assemblies
}

// NewLink returns the state for a new link.
func NewLink(l peer.Link) *Link { return &Link{link: l} }

// Close releases the publishers that wait for the link, which has broken. Its reader must have ended.
func (l *Link) Close() {
	l.outbox.Close()
	l.assemblies.drop()
}

// Carrier is a link between routers that carries events.
type Carrier interface {
	Events() *Link
}

// ConfirmEvents implements fanout.Confirmer. Positions mean nothing on a later link, so it uses this one.
func (l *Link) ConfirmEvents(realm string, position uint64) {
	peer.SendOn(l.link, nil, wire.Delivered{Realm: realm, Position: position})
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
	return carrier.Events(), true
}

// send sends an event, as a wire.Keep if kept is true. It reports false if there is no link.
func send(from *fanout.Publisher, via *backlog.Via, to registry.Receiver, event wire.Event, kept bool) (sent bool) {
	awaitRoom(via, to.Member)
	f := frameOf(&event, kept)
	l, ok := windowedLink(to.Member)
	if !ok {
		return peer.Send(to.Member, via, f)
	}
	cost := fanout.Cost{Subscribers: to.Subscribers, Bytes: wire.Size(&f)}
	if from != nil && event.Payload.Size() > largePayload {
		via.BeforeWait()
		endTurn := l.turns.take(event.Realm)
		defer endTurn()
		l.sendFragments(from, via, &event)
	}
	l.outbox.Send(from, via, event.Realm, cost, func(header fanout.Header) {
		event.Header = header
		sent = peer.SendOn(l.link, via, frameOf(&event, kept))
	})
	return sent
}

func frameOf(event *wire.Event, kept bool) wire.Frame {
	if kept {
		return wire.Keep(*event).Frame()
	}
	return event.Frame()
}

// AwaitQueued waits until a frame to the members would arrive behind all events of the realm so far.
func AwaitQueued(ctx context.Context, realm string, to []*registry.Member) {
	for _, m := range to {
		l, ok := windowedLink(m)
		if ok {
			l.outbox.AwaitQueued(ctx, realm)
		}
	}
}

// publishWait is how long a publisher waits for room on the link to another router.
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
