package client

import (
	"maps"
	"sync"
	"time"
)

const (
	// gapReportedFor is how long a gap is reported. Routers show it for as long, and the next router does not know of it.
	gapReportedFor = 5 * time.Minute
	// maxReportedReadings is how many entries routers read. A request for the lease must stay small.
	maxReportedReadings = 32
)

// readingProgress has what requests for the lease report of the loops over Service.Events. The zero value is empty.
type readingProgress struct {
	mu sync.Mutex
	// positions has the position up to which each running loop has handled its events.
	positions map[*Subscription]string
	gaps      map[readTopic]gapTimes
}

type readTopic struct {
	uri, match string
}

// gapTimes are those of the last gap, and of the last one in which the router has proven a loss.
type gapTimes struct {
	gap, loss time.Time
}

func newReadTopic(uri string, options Options) readTopic {
	match, given := options["match"].(string)
	if !given {
		match = "exact"
	}
	return readTopic{uri, match}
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

func (p *readingProgress) noteGap(topic readTopic, lost bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.gaps == nil {
		p.gaps = map[readTopic]gapTimes{}
	}
	p.forgetOldGaps() // a service without a job never reports
	times := p.gaps[topic]
	times.gap = time.Now()
	if lost {
		times.loss = times.gap
	}
	p.gaps[topic] = times
}

func (p *readingProgress) forgetOldGaps() {
	maps.DeleteFunc(p.gaps, func(_ readTopic, times gapTimes) bool { return time.Since(times.gap) >= gapReportedFor })
}

// report returns the argument reading of a request about the lease.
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
		topic := newReadTopic(sub.uri, sub.options)
		entries = append(entries, map[string]any{"topic": topic.uri, "match": topic.match, "position": position, "waiting": sub.unhandled.Load()})
	}
	return entries[:min(len(entries), maxReportedReadings)]
}
