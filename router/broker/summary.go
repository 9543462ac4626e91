package broker

import (
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/cursor"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// summaryTopic is that of the last event when a replica sends its history. The summary states up to where that
// history was complete, and what it had dropped. No session is eligible, so routers without a journal ignore it.
const summaryTopic = "wamp.router.history"

func (r HistoryRule) key() string { return r.Match.String() + " " + r.URI }

// historyWithSummary returns the events of the history, and its summary last.
func (b *Broker) historyWithSummary() []*cluster.Event {
	j := &b.journal
	j.mu.Lock()
	defer j.mu.Unlock()
	h := b.history.Load()
	if len(h.topics) == 0 {
		return nil
	}
	events := h.all()
	summary := map[string]any{"admitted": j.admitted.Exact(), "lost": j.lost.Exact(), "evicted": b.evictions.encode()}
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
	p, _ := cursor.Parse(text) // the zero position claims nothing
	return p
}

// applySummary admits what another replica had admitted when it sent its history.
func (b *Broker) applySummary(summary wamp.Dict) {
	field := func(name string) cursor.Position { return positionIn(summary, name) }
	j := &b.journal
	j.mu.Lock()
	defer j.mu.Unlock()
	theirs := field("admitted")
	if evicted, given := summary.Get("evicted"); given {
		b.evictions.merge(evicted)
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
		go b.reportLoss("a long split has healed") // the reader of a link must not wait for another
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
