package broker

import (
	"cmp"
	"strings"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// eventOverhead is the approximate memory, in bytes, that a stored event uses besides its content.
const eventOverhead = 400

// cloneEvent returns a deep copy of e that stays valid after the sender reuses its buffers.
func cloneEvent(e *events.Event) *events.Event {
	own := *e
	own.Via = nil
	own.Publisher = nil
	own.Topic = strings.Clone(e.Topic)
	own.Details, own.Options, own.Payload = e.Details.Clone(), e.Options.Clone(), e.Payload.Clone()
	own.Everywhere = true
	return &own
}

func eventSize(e *events.Event) int {
	return eventOverhead + len(e.Topic) + e.Size()
}

// compareEvents orders events by timestamp, and then by publication id. So events that two routers published in the same
// microsecond have the same order on every router.
func compareEvents(a, b *events.Event) int {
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

// Kept yields all revocations, retained events and history events of this router, for transfer to a router that has just started or
// is linked again.
func (b *Broker) Kept(yield func(e *events.Event) bool) {
	for _, r := range b.revocations.all() {
		if !yield(r.copyEvent()) {
			return
		}
	}
	for _, e := range b.retained.all() {
		if !yield(b.withNamespace(e)) {
			return
		}
	}
	for _, e := range b.historyWithSummary() {
		if !yield(b.withNamespace(withoutRetain(e))) {
			return
		}
	}
}

// withoutRetain returns the history event e without the option retain. The receiving router must not retain it, because a
// newer event may have replaced it.
func withoutRetain(e *events.Event) *events.Event {
	if retain, _ := e.Options.Bool("retain"); !retain {
		return e
	}
	return withoutOption(e, "retain")
}

// withoutOption returns a shallow copy of e that lacks the named option.
func withoutOption(e *events.Event, name string) *events.Event {
	w := wamp.StartDict(e.Options.Format, nil)
	for key, value := range e.Options.All() {
		if key != name {
			w.Value(key, value)
		}
	}
	changed := *e
	changed.Options = w.Dict()
	return &changed
}

// namespaceOption is the option key under which a copy of a stored event has the namespace of its WampRealm. Routers apply an edit
// at different times, so one may still have the events of the former owner of a realm's name.
const namespaceOption = "namespace"

// withNamespace returns a shallow copy of e that has the namespaceOption.
func (b *Broker) withNamespace(e *events.Event) *events.Event {
	changed := *e
	changed.Options = extendDict(e.Options, cmp.Or(e.Options.Format, wamp.CBOR), nil, func(w *wamp.DictWriter) { w.Str(namespaceOption, b.namespace) })
	return &changed
}

// Keep stores a retained or history event copied from another router, unless this router already stores that event or its
// replacement. The event is delivered only to resumable subscriptions.
func (b *Broker) Keep(e *events.Event) {
	if namespace, named := e.Options.Str(namespaceOption); named {
		if namespace != b.namespace {
			return
		}
		e = withoutOption(e, namespaceOption)
	}
	if e.Topic == revocationTopic {
		b.receiveRevocationCopy(e)
		return
	}
	if e.Topic == historySummaryTopic {
		b.applyHistorySummary(e.Options)
		return
	}
	o, err := parseForwarded(e.Options)
	if err != nil {
		return
	}
	defer b.makeRoom(e.Via)
	if o.retain {
		b.unlessSuperseded(e, true, copied, func() {
			if b.retainedByNewerSession(e) != nil {
				return
			}
			b.retained.mu.Lock()
			defer b.retained.mu.Unlock()
			if b.realmExists() {
				b.retained.put(e)
			}
		})
	}
	if !o.audience.selectsBySessionID() {
		b.recordCopied(e)
	}
}

// clock issues strictly increasing timestamps (stamps), in Unix microseconds.
type clock struct{ last atomic.Uint64 }

// next returns a timestamp that is greater than all that c has issued.
func (c *clock) next() uint64 { return c.after(0) }

// after returns a timestamp that is greater than all that c has issued, and greater than stamp, which may come from another
// router.
func (c *clock) after(stamp uint64) uint64 {
	for {
		now, last := uint64(time.Now().UnixMicro()), c.last.Load()
		if now = max(now, last+1, stamp+1); c.last.CompareAndSwap(last, now) {
			return now
		}
	}
}
