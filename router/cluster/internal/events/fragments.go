package events

import (
	"sync"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/peer"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/budget"
	"github.com/wamp-operator/wamp-operator/router/internal/base/fanout"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// One frame of many megabytes would keep the calls of all realms waiting while it crosses the link. So the payload
// of a large event goes ahead as wire.Fragment, and the event follows without it. Fragments take room in the window of
// their realm, so other frames wait behind a few of them at most. A realm sends one such event at a time on a link,
// and the receiver therefore needs one buffer for each realm. The event enters the order of the realm's
// events when its own frame is sent.

const (
	// largePayload is the size above which a payload is sent in fragments.
	largePayload = 1 << 20
	fragmentSize = 128 << 10
	// fragmentWeight multiplies the cost of a fragment, so that a window holds 512 KiB of them.
	fragmentWeight = 4
	// maxPayload is beyond the largest message that a router accepts.
	maxPayload = 1 << 30
)

// fragmentTurns admits one sender of fragments for each realm.
type fragmentTurns struct {
	byRealm sync.Map // string: chan struct{}, which has a token while the turn is taken
}

// take waits for the turn of a realm. The function that it returns ends the turn.
func (t *fragmentTurns) take(realm string) (end func()) {
	found, _ := t.byRealm.LoadOrStore(realm, make(chan struct{}, 1))
	turn := found.(chan struct{})
	turn <- struct{}{}
	return func() { <-turn }
}

// sendFragments sends the payload of an event, and removes it from the event. The realm must have its turn.
func (l *Link) sendFragments(from *fanout.Publisher, via *backlog.Via, event *wire.Event) {
	payload := event.Payload
	fragment := wire.Fragment{Realm: event.Realm, Total: uint64(payload.Size())}
	for _, rest := range [][]byte{payload.Args, payload.Kwargs} {
		for len(rest) > 0 {
			fragment.Bytes = rest[:min(len(rest), fragmentSize)]
			rest = rest[len(fragment.Bytes):]
			cost := fanout.Cost{Bytes: fragmentWeight * len(fragment.Bytes)}
			l.outbox.Send(from, via, event.Realm, cost, func(header fanout.Header) {
				fragment.Header = header
				peer.SendOn(l.link, via, fragment)
			})
		}
	}
	event.Payload = wamp.Payload{Format: payload.Format}
	event.Fragmented = true
	event.ArgsSize = uint64(len(payload.Args))
}

// assemblies has the payloads whose event has not arrived, by realm. It belongs to the reader of a link.
type assemblies struct {
	// memory counts the capacity of the buffers. It is set with the first fragment, and may be nil.
	memory  *budget.Budget
	byRealm map[string][]byte
}

// add appends a fragment to the payload of its realm. It drops a fragment that does not fit.
func (a *assemblies) add(fragment *wire.Fragment, memory *budget.Budget) {
	buffer, begun := a.byRealm[fragment.Realm]
	if !begun {
		if a.byRealm == nil {
			a.byRealm = map[string][]byte{}
			a.memory = memory
		}
		buffer = make([]byte, 0, min(fragment.Total, maxPayload))
		a.memory.Force(cap(buffer))
	}
	if len(fragment.Bytes) <= cap(buffer)-len(buffer) {
		buffer = append(buffer, fragment.Bytes...)
	}
	a.byRealm[fragment.Realm] = buffer
}

// take removes the payload of an event. It reports false unless the payload is complete.
func (a *assemblies) take(event *wire.Event) (wamp.Payload, bool) {
	buffer := a.byRealm[event.Realm]
	delete(a.byRealm, event.Realm)
	a.memory.Give(cap(buffer))
	if len(buffer) == 0 || len(buffer) < cap(buffer) || event.ArgsSize > uint64(len(buffer)) {
		return wamp.Payload{}, false
	}
	payload := wamp.Payload{Format: event.Payload.Format}
	if event.ArgsSize > 0 {
		payload.Args = buffer[:event.ArgsSize]
	}
	if event.ArgsSize < uint64(len(buffer)) {
		payload.Kwargs = buffer[event.ArgsSize:]
	}
	return payload, true
}

// drop removes all payloads, when the link has broken.
func (a *assemblies) drop() {
	for _, buffer := range a.byRealm {
		a.memory.Give(cap(buffer))
	}
	clear(a.byRealm)
}
