package cluster

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/events"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/peer"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// The record of a session travels on the control link, and its calls and events on the other one.
// Barriers keep on_join before these and on_leave behind them. A barrier is a fence with flags in its
// number, so replicas of older releases answer it too.
const (
	// barrierFlag delays the answer until the meta events so far are published.
	barrierFlag = 1 << 62
	// relayFlag also delays it until the calls that the receiver has passed on have arrived.
	relayFlag = 1 << 61
	// subscribedFlag also delays it until the receiver has answered the SUBSCRIBEs so far. The events of a
	// subscription wait for that answer, and later events of other subscriptions pass them.
	subscribedFlag = 1 << 60
	// barrierWait is how long a replica may take to answer.
	barrierWait = time.Second
)

// barriers are those that this replica waits for.
type barriers struct {
	subscribing atomic.Int64 // subscriptions here that are not confirmed yet

	mu      sync.Mutex
	last    uint64
	pending peer.Fences
	done    map[uint64]func()
}

// SubscribedElsewhere reports whether a topic has a subscriber on another replica.
func (r *Realm) SubscribedElsewhere(topic string) bool {
	return len(r.node.table.Topics.Receivers(r.name, topic)) > 0
}

// AfterMetaEvents calls done when the meta events of this replica's changes so far were published to
// all subscribers of a topic. done must not block.
func (r *Realm) AfterMetaEvents(topic string, done func()) {
	n := r.node
	here := func() { n.metaEvents.after(done) }
	to := n.table.Topics.Receivers(r.name, topic)
	if len(to) == 0 {
		here()
		return
	}
	n.step(func(m *control.Machine) {
		m.Confirm(func() { n.barrier(to, 0, here) })
		m.EndStep()
	})
}

// AwaitDelivery waits until what this replica has sent so far was delivered at the replicas with
// subscribers of a topic. With calls, that includes calls on their way through another replica.
func (r *Realm) AwaitDelivery(topic string, calls bool) {
	n := r.node
	to := n.table.Topics.Receivers(r.name, topic)
	flags := uint64(subscribedFlag)
	if calls {
		to = n.table.AllMembers()
		flags = subscribedFlag | relayFlag
	}
	ctx, cancel := context.WithTimeout(n.ctx, barrierWait)
	defer cancel()
	events.AwaitQueued(ctx, r.name, to)
	there := make(chan struct{})
	here := make(chan struct{})
	n.barrier(to, flags, func() { close(there) })
	n.afterSubscribed(func() { close(here) })
	for _, done := range []chan struct{}{there, here} {
		select {
		case <-done:
		case <-ctx.Done():
		}
	}
}

// afterSubscribed calls done when the subscriptions that are being announced now are confirmed. It does
// not block.
func (n *Node) afterSubscribed(done func()) {
	if n.barriers.subscribing.Load() == 0 {
		done()
		return
	}
	go n.core.SubmitBehindAll(n.ctx, func(m *control.Machine) { m.Confirm(done) })
}

func (n *Node) barrier(to []*registry.Member, flags uint64, done func()) {
	to = slices.DeleteFunc(slices.Clone(to), func(m *registry.Member) bool { return m == n.self || !m.Up.Load() })
	b := &n.barriers
	b.mu.Lock()
	if b.pending == nil {
		b.pending = peer.Fences{}
		b.done = map[uint64]func(){}
	}
	b.last++
	number := b.last | barrierFlag | flags
	b.done[number] = done
	complete := b.pending.Start(number, to)
	b.mu.Unlock()
	if complete {
		b.end(number)
	} else {
		time.AfterFunc(barrierWait, func() { b.end(number) })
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

// receiveBarrier handles a barrier or its answer, and reports whether the frame is one.
func (n *Node) receiveBarrier(from *registry.Member, f *wire.Frame) bool {
	switch {
	case f.Kind == wire.KindFence && f.Fence().Number&barrierFlag != 0:
		n.onBarrier(from, f.Fence().Number)
	case f.Kind == wire.KindFenced && f.Fenced().Number&barrierFlag != 0:
		n.barriers.answered(from, f.Fenced().Number)
	default:
		return false
	}
	return true
}

func (b *barriers) answered(from *registry.Member, number uint64) {
	b.mu.Lock()
	complete := b.pending.Answered(number, from)
	b.mu.Unlock()
	if complete {
		b.end(number)
	}
}

// onBarrier answers a barrier when the conditions in its number are met.
func (n *Node) onBarrier(from *registry.Member, number uint64) {
	send := func() { peer.Send(from, nil, wire.Fenced{Number: number}) }
	answer := send
	if number&subscribedFlag != 0 {
		answer = func() { n.afterSubscribed(send) }
	}
	if number&relayFlag != 0 {
		n.barrier(n.table.AllMembers(), 0, answer)
		return
	}
	// The step that acknowledged a change holds the lock until it has queued its meta events.
	n.callbacks.add(func() {
		n.core.Lock()
		defer n.core.Unlock()
		n.metaEvents.after(answer)
	})
}
