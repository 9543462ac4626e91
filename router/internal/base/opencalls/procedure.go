package opencalls

import (
	"sync"
	"time"
)

// procedure has the open and the waiting calls of one procedure.
type procedure struct {
	mu     sync.Mutex
	window window
	hidden hiddenQueue
	// opened counts the calls that were made.
	opened uint64
	// waiting has only retries that hidden holds back, unless backlog has reached the limit of the window.
	waiting queue
	// requests counts the open and the waiting calls.
	requests int
	// byName counts them for each request.named. It has no zero.
	byName map[uint64]int
	// backlog has the open calls that no answer has overtaken, the oldest first.
	backlog requestList

	answers Answers
	lastEnd time.Time
	// quietSince is the time of the last measurement, or when the backlog began if that is later.
	quietSince time.Time
	lastProbe  time.Time
	// probeTimer runs while a call waits that can be a probe. It is nil before the first one.
	probeTimer *time.Timer
}

func newProcedure() *procedure {
	return &procedure{window: window{limit: initialLimit}, byName: map[uint64]int{}}
}

// isUnused reports whether the procedure has had no call for forgetAfter.
func (p *procedure) isUnused() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.requests == 0 && time.Since(p.lastEnd) > forgetAfter
}

// enter opens a call and returns true, or else queues it.
func (p *procedure) enter(r *request) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	p.requests++
	if p.byName[r.named] > 0 {
		r.subject = r.proven
	}
	p.byName[r.named]++
	if p.backlog.Len() == 0 {
		p.quietSince = now
		p.window.expire(now)
	}
	r.retry = p.waiting.unanswered.has(r.subject)
	if p.backlog.Len() < p.window.size() && (!r.retry || p.hidden.admitsRetry(now)) {
		p.open(r, now)
		return true
	}
	r.admitted = make(chan struct{})
	p.waiting.push(r)
	p.scheduleProbe(now)
	return false
}

func (p *procedure) open(r *request, now time.Time) {
	r.inBacklog = p.backlog.PushBack(r)
	if r.retry {
		p.hidden.retries++
	}
	p.opened++
	r.number = p.opened
	r.began = now
	r.position = p.backlog.Len()
	r.limit = p.window.size()
	if r.admitted != nil {
		close(r.admitted)
	}
}

// end records the outcome of an open call. One that was canceled shows nothing, unless it was answered.
func (p *procedure) end(r *request, answered, canceled bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	took := now.Sub(r.began)
	switch {
	case answered:
		p.answers = Answers{Last: now}
		p.waiting.unanswered.remove(r.subject)
		p.hidden.answered(r, now)
		if r.inBacklog != nil {
			p.window.measure(measurement{position: r.position, overtaken: p.overtake(r), took: took}, now)
			p.quietSince = now
		}
	case canceled:
	case took < timedOutAfter: // the procedure has no callee, or has lost it
		p.answers.miss(now)
	default:
		p.answers.miss(now)
		p.waiting.unanswered.add(r.subject)
		p.hidden.timedOut(r, now)
		p.window.timedOut(r.limit, r.inBacklog != nil, now)
	}
	p.leave(r, now)
}

// overtake removes the calls before an answered one from the backlog, and returns their number.
func (p *procedure) overtake(answered *request) int {
	overtaken := 0
	for p.backlog.first() != answered {
		p.removeFromBacklog(p.backlog.first())
		overtaken++
	}
	return overtaken
}

func (p *procedure) removeFromBacklog(r *request) {
	p.backlog.Remove(r.inBacklog)
	r.inBacklog = nil
}

// giveUp removes a call that waits, or that was admitted and is not made.
func (p *procedure) giveUp(r *request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if r.waits {
		p.waiting.remove(r)
	}
	p.leave(r, time.Now())
}

// leave removes a call, and admits waiting ones.
func (p *procedure) leave(r *request, now time.Time) {
	if r.inBacklog != nil {
		p.removeFromBacklog(r)
	}
	if r.retry && !r.began.IsZero() {
		p.hidden.retries--
	}
	p.requests--
	p.byName[r.named]--
	if p.byName[r.named] == 0 {
		delete(p.byName, r.named)
	}
	p.lastEnd = now
	for p.backlog.Len() < p.window.size() && p.waiting.len() > 0 && (p.waiting.hasProbe() || p.hidden.admitsRetry(now)) {
		p.open(p.waiting.pop(), now)
	}
	p.scheduleProbe(now)
}

// refuse reports whether a call still waits although the procedure has given no answer for a time. Its subject then
// counts as unanswered.
func (p *procedure) refuse(r *request, patience time.Duration) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !r.waits || time.Since(p.answers.Last) < patience {
		return false
	}
	p.answers.miss(time.Now())
	p.waiting.unanswered.add(r.subject)
	return true
}

// untilProbe returns the time until the next probe is due.
func (p *procedure) untilProbe(now time.Time) time.Duration {
	first, next := p.window.probePauses(now)
	return max(first-now.Sub(p.quietSince), next-now.Sub(p.lastProbe))
}

func (p *procedure) scheduleProbe(now time.Time) {
	switch {
	case !p.waiting.hasProbe():
		if p.probeTimer != nil {
			p.probeTimer.Stop()
		}
	case p.probeTimer == nil:
		p.probeTimer = time.AfterFunc(p.untilProbe(now), p.probe)
	default:
		p.probeTimer.Reset(p.untilProbe(now))
	}
}

// probe opens one call beyond the limit, if that is due.
func (p *procedure) probe() {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	if p.waiting.hasProbe() && p.untilProbe(now) <= 0 {
		p.lastProbe = now
		p.open(p.waiting.popProbe(), now)
	}
	p.scheduleProbe(now)
}
