package broker

import (
	"slices"
	"sync"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
)

// storeBudgetDivisor is the divisor that limits stored events to a quarter of a router's or realm's memory budget.
const storeBudgetDivisor = 4

// Store limits the retained events and histories of all realms of a router to a share of the router's memory. The realm that
// stores most loses its oldest events first. So stored events cannot use up the memory for clients, and one realm cannot
// keep others from storing events.
type Store struct {
	router *budget.Budget
	bytes  *budget.Budget // the stored events of all realms; a child budget of router

	mu     sync.Mutex // guards realms, and is held while makeRoom drops events
	realms []*Broker
}

// NewStore returns the store of a router with this memory budget. A nil budget has no limit.
func NewStore(router *budget.Budget) *Store {
	return &Store{router: router, bytes: budget.New(0, router)}
}

// join registers a realm's broker with the store, and returns the memory budget for its stored events.
func (s *Store) join(b *Broker) *budget.Budget {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.realms = append(s.realms, b)
	return budget.NewCapped(s.bytes, b.limits.Cap)
}

// full reports whether the stored events exceed their share of the router's memory budget, or the router exceeds its whole
// budget.
func (s *Store) full() bool {
	limit := s.router.Limit()
	return limit > 0 && (s.bytes.Used() > limit/storeBudgetDivisor || s.router.Used() > limit)
}

// storable reports whether an event fits into the memory for stored events when that is empty. Making room for
// a larger event would drop all events of the realm, and then the event itself.
func (l *Limits) storable(e *events.Event) bool {
	exceeds := func(memory *budget.Budget) bool {
		limit := memory.Limit()
		return limit > 0 && int64(eventSize(e)) > limit/storeBudgetDivisor
	}
	return !exceeds(l.Store.router) && !exceeds(l.Cap)
}

// makeRoom drops stored events until they are within their memory limits again. It may wait for history replays that fall
// behind or still need those events (replays.go), so the caller must hold no lock that a replay needs.
func (b *Broker) makeRoom(via *backlog.Via) {
	for b.replays.anyRunning((*historyReplay).fallsBehind) || !b.limits.Store.makeRoom(b) {
		via.BeforeWait()
		b.replays.awaitChange()
	}
}

// makeRoom drops stored events after the given broker has added one. It first enforces the memory cap of that broker's
// realm, and then drops events of the largest realm until the store is no longer full. It returns false if it stopped at an
// event that a history replay in the given broker's realm still needs. The caller must hold no lock.
func (s *Store) makeRoom(stored *Broker) bool {
	for most := stored.limits.Cap.Limit() / storeBudgetDivisor; most > 0 && stored.memory.Used() > most; {
		if stored.history.Load().replayNeedsOldest() {
			return false
		}
		before := stored.memory.Used()
		stored.dropOldest()
		if stored.memory.Used() == before {
			break // other goroutines are adding events just as fast, and call makeRoom themselves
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
			return true // no events are left to drop, so other data uses the memory
		}
		if most == stored && stored.history.Load().replayNeedsOldest() {
			return false
		}
		most.dropOldest()
	}
	return true
}

// dropOldest drops one event, from the history or from the retained events, whichever holds the older event.
func (b *Broker) dropOldest() {
	b.retained.mu.Lock()
	defer b.retained.mu.Unlock()
	stamp, retained := b.retained.oldest()
	if !b.history.Load().dropOldest(stamp, retained) && retained {
		b.retained.dropOldest(memoryFull)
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

// realmExists reports whether the realm is still configured. A removed realm stores no events.
func (b *Broker) realmExists() bool { return b.access == nil || b.access.Load() != nil }

// HasHistory reports whether a topic has a history.
func (b *Broker) HasHistory(topic string) bool { return b.history.Load().storesTopic(topic) }
