package broker

import (
	"errors"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Reason is why a subscriber does not get an event that it subscribed to.
type Reason uint8

const (
	// TooLarge: the event exceeds the subscriber's maximum message size.
	TooLarge Reason = iota
	// Unrepresentable: the subscriber's serialization cannot encode the payload.
	Unrepresentable
	// Lost: the connection was lost, or was dropped because the client did not read.
	Lost
	// Forgotten: a stored event was dropped for a newer one, or was too large to store.
	Forgotten
	// TooDeep: the arguments exceed the maximum nesting depth, and the event was not published.
	TooDeep
	reasons
)

var reasonNames = [reasons]string{"too_large", "unrepresentable", "lost", "forgotten", "too_deep"}

func (r Reason) String() string { return reasonNames[r] }

// Stats holds a broker's counters, and the number and size of its stored events.
type Stats struct {
	Delivered     uint64            // events written to subscribers on this replica
	Dropped       map[string]uint64 // maps a Reason's name to the number of dropped events
	Refused       uint64            // subscriptions refused because of the per-session limit
	RefusedFull   uint64            // subscriptions and testaments refused for lack of memory (Limits.Lasting)
	Retained      int               // number of retained events
	RetainedBytes int
	History       int // number of events in the history
	HistoryBytes  int
}

type counts struct {
	delivered        atomic.Uint64
	refused          atomic.Uint64
	refusedForMemory atomic.Uint64
	dropped          [reasons]atomic.Uint64
}

// Stats returns the broker's current statistics, for metrics.
func (b *Broker) Stats() Stats {
	s := Stats{Delivered: b.counts.delivered.Load(), Refused: b.counts.refused.Load(), Dropped: map[string]uint64{}}
	s.RefusedFull = b.counts.refusedForMemory.Load()
	for r := range reasons {
		s.Dropped[r.String()] = b.counts.dropped[r].Load()
	}
	s.Retained, s.RetainedBytes = b.retained.size()
	s.History, s.HistoryBytes = b.history.Load().size()
	return s
}

func (c *counts) drop(r Reason) { c.dropped[r].Add(1) }

// reasonOf maps an error from sending an event to the Reason under which the drop is counted.
func reasonOf(err error) Reason {
	switch {
	case errors.Is(err, transport.ErrTooLarge):
		return TooLarge
	case errors.Is(err, wamp.ErrUnrepresentable):
		return Unrepresentable
	}
	return Lost
}
