package broker

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/internal/rules/services"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/access"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// clockMargin is the tolerated difference, in microseconds, between the routers' clocks and between the times at which one
// event arrives at different routers.
const clockMargin = uint64(time.Second / time.Microsecond)

// overlaps reports whether the rule may store events of a topic or pattern.
func (r HistoryRule) overlaps(match wamp.Match, uri string) bool {
	switch {
	case match == wamp.Exact:
		return pattern.Matches(r.Match, r.URI, uri)
	case r.Match == wamp.Exact:
		return pattern.Matches(match, uri, r.URI)
	case match == wamp.Prefix && r.Match == wamp.Prefix:
		return strings.HasPrefix(uri, r.URI) || strings.HasPrefix(r.URI, uri)
	}
	return true
}

// sharesTopic reports whether some topic matches both the rule and a topic or pattern. Unlike overlaps, it is exact for wildcards.
func (r HistoryRule) sharesTopic(match wamp.Match, uri string) bool {
	stored := v1alpha1.ServiceProcedure{URI: r.URI, Match: v1alpha1.MatchPolicy(r.Match.String())}
	wanted := v1alpha1.ServiceProcedure{URI: uri, Match: v1alpha1.MatchPolicy(match.String())}
	return services.Overlap(&stored, &wanted)
}

// storesAnyOf reports whether a topic, or some topic of a pattern, has a history. It takes no lock.
func (h *history) storesAnyOf(match wamp.Match, uri string) bool {
	if match == wamp.Exact {
		return h.storesTopic(uri)
	}
	return slices.ContainsFunc(h.topics, func(t *topicHistory) bool {
		return t.rule.overlaps(match, uri) && t.rule.sharesTopic(match, uri)
	})
}

// covers reports whether a single history rule matches every topic that the given topic or pattern matches.
func (h *history) covers(match wamp.Match, uri string) bool {
	return slices.ContainsFunc(h.topics, func(t *topicHistory) bool {
		r := t.rule
		return (match == wamp.Exact || r.Match == match || r.Match == wamp.Prefix) && (r.URI == uri || pattern.Matches(r.Match, r.URI, uri))
	})
}

// bounds returns the position up to which events were dropped from the history of a topic or pattern, and the time at which
// that history began. since is 0 if there is no such history.
func (h *history) bounds(match wamp.Match, uri string) (dropped wampext.Position, since uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	applies := HistoryRule.sharesTopic
	if !slices.ContainsFunc(h.topics, func(t *topicHistory) bool { return t.rule.sharesTopic(match, uri) }) {
		// No history rule stores a topic of this pattern, but callers of get_events still rely on getting history positions
		// and warnings of gaps. So use the looser test, which assumes that a wildcard pattern overlaps any other pattern.
		applies = HistoryRule.overlaps
	}
	for _, t := range h.topics {
		if applies(t.rule, match, uri) {
			dropped, since = t.droppedUpTo.Union(dropped), max(since, t.since)
		}
	}
	return dropped, since
}

// awaitHistory waits until a newly started router has received older events from the other routers. It waits, for at
// most missingEventWait, while the local event history of a topic or pattern is new and does not reach back to the position
// from.
func (b *Broker) awaitHistory(ctx context.Context, match wamp.Match, uri string, from wampext.Position) {
	ctx, cancel := context.WithTimeout(ctx, missingEventWait)
	defer cancel()
	for from.Issuer != 0 && ctx.Err() == nil {
		if _, since := b.history.Load().bounds(match, uri); since <= from.Time || time.Since(time.UnixMicro(int64(since))) > missingEventWait {
			return
		}
		select {
		case <-ctx.Done():
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// historyPage is one batch of history events, which lie between the positions start and end.
type historyPage struct {
	gap  bool // events before start may be missing
	more bool // there are events after end
	// mayRepeatEvents is true if the next page could repeat events. That happens if another router's clock is ahead, so that
	// the page's end position has an earlier time than its start or one of its events.
	mayRepeatEvents bool
	start, end      wampext.Position
	events          []*events.Event
}

// pageAfter returns the next page of history events of a topic or pattern after the given position. Called with sequencer.mu
// held.
func (b *Broker) pageAfter(match wamp.Match, uri string, from wampext.Position) historyPage {
	j, h := &b.sequencer, b.history.Load()
	missing, since := h.bounds(match, uri)
	// If from lies before the beginning of the history, report a gap only if it is an exact position that a router gave to
	// the client. A position that was estimated from a time (Issuer 0) may just be slightly too early.
	if missing = missing.Union(j.lostUpTo); from.Issuer != 0 {
		missing = missing.With(0, since)
	}
	p := historyPage{gap: !from.Includes(missing), start: from.Union(missing)}
	// Each router orders the events that name no publishing router by their local arrival time. If from was issued by
	// another router, such an event may lie after from there but before it here, and would be skipped. Report that as a gap.
	p.gap = p.gap || from.Issuer != j.ownRouterID && from.Issuer != 0 && h.arrivedNear(match, uri, from.Time)
	after := p.start
	after.Time = from.Time
	until := j.acceptedUpTo.With(0, math.MaxUint64)
	var skipped wampext.Position
	if match == wamp.Exact {
		skipped = h.skipOtherTopics(uri, after, until)
	}
	events, examined, more := h.scan(match, uri, after.Union(skipped), until)
	// Check for dropped events again, because a shortage of memory drops events without sequencer.mu.
	if dropped, _ := h.bounds(match, uri); !p.start.Includes(dropped) {
		p.gap, p.start = true, p.start.Union(dropped)
	}
	// Move p.start up to the beginning of the history, in case from is an estimate that lies before it. The next page's
	// position is derived from p.start and counts as exact, so it would otherwise cause a report of a gap.
	p.start = p.start.With(0, since).Union(skipped)
	p.start.Issuer = j.ownRouterID
	p.events = events
	p.more = more
	p.end = p.start.Union(examined)
	if !more {
		present := b.currentPosition()
		p.mayRepeatEvents = p.end.Time > present.Time
		p.end.Time = 0
		p.end = present.Union(p.end)
	}
	return p
}

// readableBy returns p with only the events that the session may receive, truncated to Limits.HistoryReply and
// Limits.HistoryReplyBytes.
func (b *Broker) readableBy(to *session.Session, p historyPage, answer *access.Answer) historyPage {
	all := p.events
	p.events = nil
	bytes := 0
	for i, e := range all {
		if len(p.events) == b.limits.HistoryReply || bytes > b.limits.HistoryReplyBytes {
			p.more = true
			p.end = p.start
			for _, examined := range slices.Backward(all[:i]) {
				p.end = p.end.With(examined.Origin, sequenceOf(examined))
			}
			break
		}
		if mayRead(to, e, answer) {
			p.events = append(p.events, e)
			bytes += eventSize(e)
		}
	}
	return p
}

// HistoryAfter returns the stored events that follow an encoded history position, and the position after those events. If
// the given position is empty, it returns only the current position. gap is true if events may be missing. Of the filter,
// only f.Answer is used.
func (b *Broker) HistoryAfter(to *session.Session, match wamp.Match, uri, after string, f Filter) (events []*events.Event, next string, gap bool, err error) {
	if _, since := b.history.Load().bounds(match, uri); since == 0 {
		return nil, "", false, errNoHistory
	}
	if after == "" {
		b.sequencer.mu.Lock()
		defer b.sequencer.mu.Unlock()
		return nil, b.currentPosition().String(), false, nil
	}
	from, err := wampext.ParsePosition(after)
	if err != nil {
		return nil, "", false, err
	}
	b.awaitHistory(to.Context(), match, uri, from)
	pinned := b.registerReplay(match, uri, from)
	defer b.unregisterReplay(pinned)
	for {
		b.readPermits.acquire()
		b.sequencer.mu.Lock()
		p := b.pageAfter(match, uri, from)
		b.sequencer.mu.Unlock()
		p = b.readableBy(to, p, f.Answer)
		b.readPermits.release()
		b.advanceReplay(pinned, p.end, 0)
		p = b.fitToAnswer(to, p)
		// Skip empty pages, because clients interpret an answer without events as having caught up.
		if from, gap = p.end, gap || p.gap; len(p.events) > 0 || !p.more {
			return p.events, from.String(), gap, nil
		}
	}
}

var errNoHistory = errors.New("the topic has no history: add it to eventHistory of the WampRealm")

// EstimatePosition returns an approximate history position for a subscriber that has none, from the publication id and the
// time of the last event that it received.
func (b *Broker) EstimatePosition(match wamp.Match, uri string, publication wamp.ID, at time.Time) string {
	stamp := max(uint64(max(min(at.UnixMicro(), time.Now().UnixMicro()), 0)), clockMargin) - clockMargin
	b.readPermits.acquire()
	defer b.readPermits.release()
	stored, _ := b.history.Load().matching(match, uri)
	if i := slices.IndexFunc(stored, func(e *events.Event) bool { return e.Publication == publication }); i >= 0 {
		stamp = sequenceOf(stored[i])
	}
	return wampext.Position{Time: stamp, Floor: stamp}.String()
}
