package broker

import (
	"strings"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// eventOverhead is about what a stored event takes besides its content.
const eventOverhead = 400

// cloneEvent copies an event, so that it outlives the call that brought it.
func cloneEvent(e *cluster.Event) *cluster.Event {
	own := *e
	own.Via = nil
	own.Publisher = nil
	own.Topic = strings.Clone(e.Topic)
	own.Details, own.Options, own.Payload = e.Details.Clone(), e.Options.Clone(), e.Payload.Clone()
	own.Everywhere = true
	return &own
}

func eventSize(e *cluster.Event) int {
	return eventOverhead + len(e.Topic) + len(e.Details.Raw) + len(e.Options.Raw) + e.Payload.Size()
}

// compareEvents orders events by their publication. Events that two replicas published in the same
// microsecond have the same order on every replica.
func compareEvents(a, b *cluster.Event) int {
	switch {
	case a.Stamp != b.Stamp:
		if a.Stamp < b.Stamp {
			return -1
		}
		return 1
	case a.Publication < b.Publication:
		return -1
	case a.Publication > b.Publication:
		return 1
	}
	return 0
}

// Kept yields every event that this replica stores, for a replica that has just started.
func (b *Broker) Kept(yield func(e *cluster.Event) bool) {
	for _, e := range b.retained.all() {
		if !yield(e) {
			return
		}
	}
	for _, e := range b.historyWithSummary() {
		if !yield(withoutRetain(e)) {
			return
		}
	}
}

// withoutRetain returns an event of the history that its receiver does not retain, since it may have been replaced.
func withoutRetain(e *cluster.Event) *cluster.Event {
	if retain, _ := e.Options.Bool("retain"); !retain {
		return e
	}
	w := wamp.StartDict(e.Options.Format, nil)
	for key, value := range e.Options.All() {
		if key != "retain" {
			w.Value(key, value)
		}
	}
	past := *e
	past.Options = w.Dict()
	return &past
}

// Keep stores an event of another replica, unless this one has it or a newer one. It is delivered
// only to followers.
func (b *Broker) Keep(e *cluster.Event) {
	if e.Topic == summaryTopic {
		b.applySummary(e.Options)
		return
	}
	o, err := parseForwarded(e.Options)
	if err != nil {
		return
	}
	defer b.makeRoom(e.Via)
	if o.retain {
		b.unlessSucceeded(e, true, func() {
			b.retained.mu.Lock()
			defer b.retained.mu.Unlock()
			if b.served() {
				b.retained.put(e)
			}
		})
	}
	if !o.audience.bySession() {
		b.recordKept(e)
	}
}

// clock returns stamps: microseconds since 1970, each larger than the one before.
type clock struct{ last atomic.Uint64 }

// next returns a stamp that is larger than the last one.
func (c *clock) next() uint64 { return c.after(0) }

// after returns a stamp that is larger than the last one and than a stamp of another replica.
func (c *clock) after(stamp uint64) uint64 {
	for {
		now, last := uint64(time.Now().UnixMicro()), c.last.Load()
		if now = max(now, last+1, stamp+1); c.last.CompareAndSwap(last, now) {
			return now
		}
	}
}
