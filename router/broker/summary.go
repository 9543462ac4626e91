package broker

import (
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/cursor"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// summaryTopic is the internal topic of the summary, the last event that a router sends when it transfers its history. The
// summary states up to which position that history was complete, and which events it had dropped. No session is eligible for
// it, so older routers ignore it.
const summaryTopic = "wamp.router.history"

func (r HistoryRule) key() string { return r.Match.String() + " " + r.URI }

// historyWithSummary returns all events of the history, followed by a summary event that states how complete the history is.
func (b *Broker) historyWithSummary() []*cluster.Event {
	j := &b.journal
	j.mu.Lock()
	defer j.mu.Unlock()
	h := b.history.Load()
	if len(h.topics) == 0 {
		return nil
	}
	events := h.all()
	summary := map[string]any{"admitted": j.admitted.Exact(), "lost": j.lost.Exact(), "evicted": b.droppedEvents.encode()}
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, t := range h.topics {
		summary["dropped "+t.rule.key()], summary["since "+t.rule.key()] = t.dropped.Exact(), t.since
	}
	return append(events, summaryEvent(summary))
}

func summaryEvent(fields map[string]any) *cluster.Event {
	fields["eligible"] = []any{}
	return &cluster.Event{
		Topic: summaryTopic, Publication: wamp.RandomID(), Everywhere: true,
		Options: wamp.MustDict(wamp.CBOR, fields), Payload: wamp.Payload{Format: wamp.CBOR},
	}
}

func positionIn(summary wamp.Dict, name string) cursor.Position {
	text, _ := summary.Str(name)
	p, _ := cursor.Parse(text) // an error yields the zero position, which includes no events
	return p
}

// applySummary handles another router's statement of how complete its transferred history is. It advances to that router's
// history position, and warns subscribers of events that were lost or dropped before they arrived here.
func (b *Broker) applySummary(summary wamp.Dict) {
	field := func(name string) cursor.Position { return positionIn(summary, name) }
	j := &b.journal
	j.mu.Lock()
	defer j.mu.Unlock()
	theirs := field("admitted")
	if evicted, given := summary.Get("evicted"); given {
		b.droppedEvents.merge(evicted)
	}
	j.lost = j.lost.Union(field("lost").Beyond(j.admitted))
	h := b.history.Load()
	h.mu.Lock()
	for _, t := range h.topics {
		if since, ok := summary.Uint("since " + t.rule.key()); ok {
			t.since, t.dropped = min(t.since, since), t.dropped.Union(field("dropped "+t.rule.key()))
		} else {
			t.dropped = t.dropped.Union(theirs.Beyond(j.admitted))
		}
		j.noteAge(t.dropped)
	}
	h.mu.Unlock()
	if j.noteAge(j.lost); j.overdue {
		j.overdue = false
		// Use a goroutine, because the reader of one router link must not block on writing to another.
		go b.reportLoss("a long split has healed")
	}
	if j.admitted.Includes(theirs) {
		return
	}
	b.reportGaps()
	for origin := range j.pending {
		b.admitPending(origin, theirs.Of(origin))
	}
	j.admitted = j.admitted.Union(theirs)
}
