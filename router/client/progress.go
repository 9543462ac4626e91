package client

import (
	"maps"
	"sync"
	"time"
)

const (
	// gapReportDuration is how long a service keeps telling the router, with each lease request, that it may have missed
	// events of a topic. It equals the time for which routers show such a gap. The report is repeated so that a new router
	// learns of the gap after a reconnect.
	gapReportDuration = 5 * time.Minute
	// maxProgressEntries limits how many topic positions and gaps a lease request reports, since the request must stay
	// small. Routers ignore further entries.
	maxProgressEntries = 32
)

// readingProgress records how far each Service.Events loop has read the event history, and which topics may recently have
// lost events. Lease requests report both to the router. The zero value is ready to use.
type readingProgress struct {
	mu sync.Mutex
	// positions maps the subscription of each running loop to the history position up to which the loop has handled events.
	positions map[*Subscription]string
	gaps      map[topicKey]gapTimes
}

type topicKey struct {
	uri, match string
}

// gapTimes holds the time of the last gap in a topic's events, and of the last gap in which events were certainly lost.
type gapTimes struct {
	gap, loss time.Time
}

func newTopicKey(uri string, options Options) topicKey {
	match, given := options["match"].(string)
	if !given {
		match = "exact"
	}
	return topicKey{uri, match}
}

func (p *readingProgress) advance(sub *Subscription, position string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.positions == nil {
		p.positions = map[*Subscription]string{}
	}
	p.positions[sub] = position
}

func (p *readingProgress) end(sub *Subscription) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.positions, sub)
}

func (p *readingProgress) noteGap(topic topicKey, lost bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.gaps == nil {
		p.gaps = map[topicKey]gapTimes{}
	}
	// The method report also removes old gaps, but it is never called in a service without a background job.
	p.forgetOldGaps()
	times := p.gaps[topic]
	times.gap = time.Now()
	if lost {
		times.loss = times.gap
	}
	p.gaps[topic] = times
}

func (p *readingProgress) forgetOldGaps() {
	maps.DeleteFunc(p.gaps, func(_ topicKey, times gapTimes) bool { return time.Since(times.gap) >= gapReportDuration })
}

// report returns the value of a lease request's keyword argument "reading": an entry for each topic with a recent gap in its
// events, and for each running Service.Events loop.
func (p *readingProgress) report() []any {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.forgetOldGaps()
	var entries []any
	for topic, times := range p.gaps {
		entry := map[string]any{"topic": topic.uri, "match": topic.match, "gap_ago": time.Since(times.gap).Milliseconds()}
		if !times.loss.IsZero() {
			entry["loss_ago"] = time.Since(times.loss).Milliseconds()
		}
		entries = append(entries, entry)
	}
	for sub, position := range p.positions {
		topic := newTopicKey(sub.uri, sub.options)
		entries = append(entries, map[string]any{"topic": topic.uri, "match": topic.match, "position": position, "waiting": sub.queue.unhandled.Load()})
	}
	return entries[:min(len(entries), maxProgressEntries)]
}
