package events

import (
	"sync"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/fanout"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// One frame of many megabytes would block the calls of all realms while it crosses the link. So the payload of a large event
// is sent first, as wire.Fragment frames, and the event follows without it. Fragments count against their realm's
// flow-control window, so other frames wait behind a few fragments at most. A realm sends one such event at a time on a
// link, so the receiver needs one buffer per realm. The event's position among the realm's events is that of its final
// frame.

const (
	// largePayload is the size above which a payload is sent in fragments.
	largePayload = 1 << 20
	fragmentSize = 128 << 10
	// fragmentWeight multiplies the size that a fragment counts for flow control, so that at most 512 KiB of fragments are
	// unconfirmed.
	fragmentWeight = 4
	// maxPayload caps the buffer for reassembling a payload. It exceeds the largest message that a router accepts.
	maxPayload = 1 << 30
)

// fragmentLocks lets only one publisher per realm send fragments on a link at a time.
type fragmentLocks struct {
	byRealm sync.Map // maps a realm to a chan struct{} of capacity 1, used as a mutex
}

// lock blocks until it has acquired the lock of realm, and returns the function that releases it.
func (l *fragmentLocks) lock(realm string) (end func()) {
	found, _ := l.byRealm.LoadOrStore(realm, make(chan struct{}, 1))
	permit := found.(chan struct{})
	permit <- struct{}{}
	return func() { <-permit }
}

// sendFragments sends the payload of event in fragments, and removes it from event. The realm's lock in l.fragmentLocks must
// be held.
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
				wire.SendOn(l.link, via, fragment)
			})
		}
	}
	event.Payload = wamp.Payload{Format: payload.Format}
	event.Fragmented = true
	event.ArgsSize = uint64(len(payload.Args))
}

// reassemblyBuffers holds one buffer per realm, in which a fragmented payload is reassembled. Only the link's reader uses it.
type reassemblyBuffers struct {
	// memory is the budget that the buffers are charged to. It is set with the first fragment, and may be nil.
	memory  *budget.Budget
	byRealm map[string][]byte
}

// add appends a fragment to its realm's reassembly buffer. It drops a fragment that would exceed the payload's announced
// size, or maxPayload.
func (b *reassemblyBuffers) add(fragment *wire.Fragment, memory *budget.Budget) {
	buffer, begun := b.byRealm[fragment.Realm]
	if !begun {
		if b.byRealm == nil {
			b.byRealm = map[string][]byte{}
			b.memory = memory
		}
		buffer = make([]byte, 0, min(fragment.Total, maxPayload))
		b.memory.Force(cap(buffer))
	}
	if len(fragment.Bytes) <= cap(buffer)-len(buffer) {
		buffer = append(buffer, fragment.Bytes...)
	}
	b.byRealm[fragment.Realm] = buffer
}

// take removes and returns the reassembled payload of event. It reports whether the payload is complete.
func (b *reassemblyBuffers) take(event *wire.Event) (wamp.Payload, bool) {
	buffer := b.byRealm[event.Realm]
	delete(b.byRealm, event.Realm)
	b.memory.Give(cap(buffer))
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

// drop discards all partly reassembled payloads. It is called when the link has broken.
func (b *reassemblyBuffers) drop() {
	for _, buffer := range b.byRealm {
		b.memory.Give(cap(buffer))
	}
	clear(b.byRealm)
}
