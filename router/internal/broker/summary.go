package broker

import (
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// historySummaryTopic is the internal topic of the summary, the last event that a router sends when it transfers its history. The
// summary states up to which position that history was complete, and which events it had dropped. As an event, it stays in
// order behind the history's events. Broker.Event and Broker.Keep pass it to no subscriber.
const historySummaryTopic = "wamp.router.history"

func (r HistoryRule) key() string { return r.Match.String() + " " + r.URI }

// historyWithSummary returns all events of the history, followed by a summary event that states how complete the history is.
func (b *Broker) historyWithSummary() []*events.Event {
	j := &b.sequencer
	j.mu.Lock()
	defer j.mu.Unlock()
	h := b.history.Load()
	if len(h.topics) == 0 {
		return nil
	}
	events := h.all()
	summary := map[string]any{"admitted": j.acceptedUpTo.Exact(), "lost": j.lostUpTo.Exact(), "evicted": b.droppedEvents.encode()}
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, t := range h.topics {
		summary["dropped "+t.rule.key()], summary["since "+t.rule.key()] = t.droppedUpTo.Exact(), t.since
	}
	return append(events, summaryEvent(summary))
}

func summaryEvent(fields map[string]any) *events.Event {
	return &events.Event{
		Topic: historySummaryTopic, Publication: wamp.RandomID(), Everywhere: true,
		Options: wamp.MustDict(wamp.CBOR, fields), Payload: wamp.Payload{Format: wamp.CBOR},
	}
}

func positionIn(summary wamp.Dict, name string) wampext.Position {
	text, _ := summary.Str(name)
	p, _ := wampext.ParsePosition(text) // an error yields the zero position, which includes no events
	return p
}

// applyHistorySummary handles another router's statement of how complete its transferred history is. It advances to that router's
// history position, and warns subscribers of events that were lost or dropped before they arrived here.
func (b *Broker) applyHistorySummary(summary wamp.Dict) {
	field := func(name string) wampext.Position { return positionIn(summary, name) }
	j := &b.sequencer
	j.mu.Lock()
	defer j.mu.Unlock()
	theirs := field("admitted")
	if evicted, given := summary.Get("evicted"); given {
		b.droppedEvents.merge(evicted)
	}
	j.lostUpTo = j.lostUpTo.Union(field("lost").Beyond(j.acceptedUpTo))
	h := b.history.Load()
	h.mu.Lock()
	for _, t := range h.topics {
		if since, ok := summary.Uint("since " + t.rule.key()); ok {
			t.since, t.droppedUpTo = min(t.since, since), t.droppedUpTo.Union(field("dropped "+t.rule.key()))
		} else {
			t.droppedUpTo = t.droppedUpTo.Union(theirs.Beyond(j.acceptedUpTo))
		}
		j.detectVeryLateEvents(t.droppedUpTo)
	}
	h.mu.Unlock()
	j.detectVeryLateEvents(j.lostUpTo)
	if j.hasVeryLateEvents {
		j.hasVeryLateEvents = false
		// Use a goroutine, because the reader of one router link must not block on writing to another.
		go b.reportLoss("a long split has healed")
	}
	if j.acceptedUpTo.Includes(theirs) {
		return
	}
	b.reportGaps()
	for origin := range j.pending {
		b.acceptPending(origin, theirs.Of(origin))
	}
	j.acceptedUpTo = j.acceptedUpTo.Union(theirs)
}
