package broker

import (
	"slices"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/budget"
)

// storeShare is the part of the router's memory for stored events: a quarter.
const storeShare = 4

// Store bounds the events that all realms of a router store, retained ones and history, by a part
// of the router's memory. The oldest events are dropped first. So they cannot use up the memory for
// clients, and one realm cannot keep others from storing events.
type Store struct {
	router *budget.Budget
	bytes  *budget.Budget // a part of router, of all realms

	mu     sync.Mutex // held to make room
	realms []*Broker
}

// NewStore returns the store of a router with this memory budget. A nil budget has no limit.
func NewStore(router *budget.Budget) *Store {
	return &Store{router: router, bytes: budget.New(0, router)}
}

// join adds a realm, and returns the budget for its events.
func (s *Store) join(b *Broker) *budget.Budget {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.realms = append(s.realms, b)
	return budget.NewCapped(s.bytes, b.limits.Cap)
}

// full reports whether the stored events exceed their part of the memory.
func (s *Store) full() bool {
	limit := s.router.Limit()
	return limit > 0 && (s.bytes.Used() > limit/storeShare || s.router.Used() > limit)
}

// storable reports whether an event fits into the memory for stored events when that is empty. Making room for
// a larger event would drop all events of the realm, and then the event itself.
func (l *Limits) storable(e *cluster.Event) bool {
	exceeds := func(memory *budget.Budget) bool {
		limit := memory.Limit()
		return limit > 0 && int64(eventSize(e)) > limit/storeShare
	}
	return !exceeds(l.Store.router) && !exceeds(l.Cap)
}

// makeRoom brings the stored events back within their limits after one was added. It waits for replays that leave no
// room (pins.go), so the caller must hold no lock that they need.
func (b *Broker) makeRoom(via *backlog.Via) {
	for b.pins.anyRunning((*pin).fallsBehind) || !b.limits.Store.makeRoom(b) {
		via.BeforeWait()
		b.pins.awaitChange()
	}
}

// makeRoom drops events of the realm that stores most, until the others fit, and first those beyond the cap
// of the realm that has just stored one. It is called without any lock. It reports false if it has stopped at an event
// that a replay of that realm needs.
func (s *Store) makeRoom(stored *Broker) bool {
	for most := stored.limits.Cap.Limit() / storeShare; most > 0 && stored.memory.Used() > most; {
		if stored.history.Load().oldestIsPinned() {
			return false
		}
		before := stored.memory.Used()
		stored.forgetOldest()
		if stored.memory.Used() == before {
			break // others store as fast, and make room themselves
		}
	}
	if !s.full() {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.full() {
		var most *Broker
		for _, b := range s.realms {
			if b.memory.Used() > 0 && (most == nil || b.memory.Used() > most.memory.Used()) {
				most = b
			}
		}
		if most == nil {
			return true // other data uses the memory
		}
		if most == stored && stored.history.Load().oldestIsPinned() {
			return false
		}
		most.forgetOldest()
	}
	return true
}

// forgetOldest drops the event that has been stored for longest.
func (b *Broker) forgetOldest() {
	b.retained.mu.Lock()
	defer b.retained.mu.Unlock()
	stamp, retained := b.retained.oldest()
	if !b.history.Load().forgetOldest(stamp, retained) && retained {
		b.retained.forgetOldest(memoryFull)
	}
}

// Forget drops all stored events. It is called when the realm is removed; later events are not
// stored.
func (b *Broker) Forget() {
	b.SetHistory(nil)
	b.retained.mu.Lock()
	defer b.retained.mu.Unlock()
	for at := b.retained.order.Front(); at != nil; at = b.retained.order.Front() {
		b.retained.drop(at)
	}
}

// Close detaches the broker of a removed realm from the router's store.
func (b *Broker) Close() {
	s := b.limits.Store
	s.mu.Lock()
	defer s.mu.Unlock()
	s.realms = slices.DeleteFunc(s.realms, func(other *Broker) bool { return other == b })
}

// served reports whether the realm exists. Without it nothing is stored.
func (b *Broker) served() bool { return b.access == nil || b.access.Load() != nil }

// HasHistory reports whether a topic has a history.
func (b *Broker) HasHistory(topic string) bool { return b.history.Load().wants(topic) }
