package broker

import "github.com/wamp-operator/wamp-operator/internal/wampext"

// Routers load a new history rule at different times. Until a router has loaded it, that router's events reach only the
// routers with a subscriber, and the others cannot detect that they are missing. So each router announces when it loads a
// rule, and the routers that loaded it earlier report a gap.

// newRuleOption is the event option in which a router announces a history rule that it has just loaded.
const newRuleOption = "new_rule"

// announceNewRules notifies the other routers of each history rule that this router's previous rules did not cover, because
// this router may have published matching events without recording them.
func (b *Broker) announceNewRules(rules []HistoryRule, last *history) {
	for _, rule := range rules {
		if b.hadPublisher.Load() && !last.covers(rule.Match, rule.URI) {
			// Use a goroutine, because Publish blocks while the link to another router is full.
			go b.realm.Publish(summaryEvent(map[string]any{newRuleOption: rule.key()}))
		}
	}
}

// noteNewRule handles another router's announcement that it has just loaded a history rule, so that its earlier events may
// be missing. Subscribers that resume from an earlier position are now warned of a gap, and those that have already resumed
// are warned at once.
func (b *Broker) noteNewRule(key string) {
	b.sequencer.mu.Lock()
	defer b.sequencer.mu.Unlock()
	h := b.history.Load()
	for _, t := range h.topics {
		if t.rule.key() != key {
			continue
		}
		h.mu.Lock()
		t.droppedUpTo = t.droppedUpTo.With(0, b.clock.next())
		since := t.since
		h.mu.Unlock()
		b.eachCaughtUpSubscription(func(s *subscription) {
			if f := s.resumeState; f.caughtUpAt > since && t.rule.sharesTopic(s.match, s.uri) {
				f.position = b.currentPosition().Union(f.position)
				s.notify(wampext.GapNotice)
			}
		})
	}
}
