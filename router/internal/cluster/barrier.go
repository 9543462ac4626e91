package cluster

import (
	"slices"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// This file ensures that a session's on_join event arrives before its calls and events, and its on_leave event after
// them.
//
// A link between two routers has two connections. A session's record travels on the control connection, and its calls and
// events on the other connection, so either can overtake the other. A barrier is a frame that is sent behind the calls and
// events, to each router with a subscriber of the meta event. That router answers when it has published its pending meta
// events.
//
//   - A session that joins first has its record confirmed by all routers. The answers to a barrier then mean that its
//     on_join was published everywhere. Only then are its calls and events handled.
//   - A session that leaves sends a barrier before its record is removed. Connections keep their order, so the answers
//     mean that its calls and events have arrived. A call can be on its way through an owner: see [afterForwardedCalls].
//
// A router that does not answer within [barrierTimeout] is skipped. Guarantee P7 in docs/guarantees.md has this exception for paused
// routers.
//
// On the wire, a barrier is a wire.Fence with flags in its number.

// barrierTimeout is how long to wait for another router to confirm that it has handled earlier frames and published its pending meta
// events.
const barrierTimeout = time.Second

// barrierConditions are flags in a barrier, a frame that the receiving router answers once it has handled all earlier frames and
// published its pending meta events. They specify what else the answer waits for. Their values are part of the protocol.
type barrierConditions uint64

const (
	// afterForwardedCalls delays the answer to a barrier until the calls that the receiver has forwarded to other routers have arrived.
	afterForwardedCalls barrierConditions = 1 << 61
	// afterSubscriptions delays the answer to a barrier until the receiver has answered its pending SUBSCRIBE requests. A new
	// subscription's events are held until SUBSCRIBED, so later events of other subscriptions could overtake them.
	afterSubscriptions barrierConditions = 1 << 60

	// barrierFlag is the bit in wire.Fence.Number that marks the frame as a barrier of this package. Package control sends
	// the same type of frame without that bit.
	barrierFlag = 1 << 62

	// realmBits is the mask of the bits that hold a hash of a realm's name. The receiver of a barrier answers once it has
	// published that realm's pending meta events, or those of all realms if the bits are 0.
	realmBits  barrierConditions = 0xffff << realmShift
	realmShift                   = 44
)

// barrierOfRealm returns a condition that makes a barrier wait only for the meta events of the named realm.
func barrierOfRealm(name string) barrierConditions {
	return barrierConditions(xxhash.Sum64String(name)<<realmShift) & realmBits
}

// includesRealm reports whether a barrier with these conditions waits for the meta events of realm.
func (c barrierConditions) includesRealm(realm string) bool {
	return c&realmBits == 0 || c&realmBits == barrierOfRealm(realm)
}

// barrierConfig connects barriers with their router. The functions must not block.
type barrierConfig struct {
	Self  *registry.Member
	Table *registry.Table
	// AfterMetaEvents calls f when the meta events of all changes that this router has acknowledged are published
	// in the selected realms.
	AfterMetaEvents func(realms func(string) bool, f func())
	// AfterSubscribed calls f when the other routers have acknowledged the subscriptions that are now pending at this
	// router.
	AfterSubscribed func(f func())
}

// barriers sends and answers one router's barriers: frames that the receiver answers once it has handled all earlier calls
// and events, and published its pending meta events. It is safe for concurrent use.
type barriers struct {
	config barrierConfig

	mu   sync.Mutex
	last uint64
	// done maps the number of each unfinished barrier to its callback. pending holds the routers that have yet to answer.
	done    map[uint64]func()
	pending wire.Fences
}

// newBarriers returns the barriers of a router.
func newBarriers(config barrierConfig) *barriers {
	return &barriers{config: config, done: map[uint64]func(){}, pending: wire.Fences{}}
}

// Send sends a barrier to each of the given routers that is up, except this router. It calls done once, when all have
// answered or after barrierTimeout. done must not block.
func (b *barriers) Send(to []*registry.Member, conditions barrierConditions, done func()) {
	to = slices.DeleteFunc(slices.Clone(to), func(m *registry.Member) bool { return m == b.config.Self || !m.Up.Load() })
	b.mu.Lock()
	b.last++
	number := b.last | barrierFlag | uint64(conditions)
	b.done[number] = done
	complete := b.pending.Start(number, to)
	b.mu.Unlock()
	if complete {
		b.end(number)
	} else {
		time.AfterFunc(barrierTimeout, func() { b.end(number) })
	}
}

func (b *barriers) end(number uint64) {
	b.mu.Lock()
	done := b.done[number]
	delete(b.done, number)
	delete(b.pending, number)
	b.mu.Unlock()
	if done != nil {
		done()
	}
}

// Receive handles f if it is a barrier or the answer to a barrier, and reports whether it was.
func (b *barriers) Receive(from *registry.Member, f *wire.Frame) bool {
	switch {
	case f.Kind == wire.KindFence && f.Fence().Number&barrierFlag != 0:
		b.onBarrier(from, f.Fence().Number)
	case f.Kind == wire.KindFenceAck && f.FenceAck().Number&barrierFlag != 0:
		b.onAnswer(from, f.FenceAck().Number)
	default:
		return false
	}
	return true
}

func (b *barriers) onAnswer(from *registry.Member, number uint64) {
	b.mu.Lock()
	complete := b.pending.RecordAnswer(number, from)
	b.mu.Unlock()
	if complete {
		b.end(number)
	}
}

// onBarrier handles a barrier frame from another router. It answers once the barrierConditions that are encoded in number are met.
func (b *barriers) onBarrier(from *registry.Member, number uint64) {
	conditions := barrierConditions(number)
	send := func() { wire.Send(from, nil, wire.FenceAck{Number: number}) }
	answer := send
	if conditions&afterSubscriptions != 0 {
		answer = func() { b.config.AfterSubscribed(send) }
	}
	if conditions&afterForwardedCalls != 0 {
		b.Send(b.config.Table.AllMembers(), conditions&realmBits, answer)
		return
	}
	b.config.AfterMetaEvents(conditions.includesRealm, answer)
}
