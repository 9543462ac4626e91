package opencalls

import (
	"sync"
	"time"
)

// procedure holds the open and the waiting calls of one authenticator or authorizer, and their limits.
type procedure struct {
	mu           sync.Mutex
	window       adaptiveLimit
	retryLimiter retryLimiter
	// callsMade counts the calls that were made.
	callsMade uint64
	// waiting holds the calls that the router has not made yet. While the limit on open calls is not reached, these are only
	// retries, held back because the procedure was found to queue calls internally.
	waiting queue
	// requests counts the open and the waiting calls.
	requests int
	// bySubject maps the hash of a Call.Subject to its number of open and waiting calls. Zero counts are deleted.
	bySubject map[uint64]int
	// backlog lists the open calls that were made after every answered call, oldest first. They may still be queued inside
	// the procedure.
	backlog requestList

	answers AnswerStats
	lastEnd time.Time
	// quietSince is when a call in backlog was last answered, or when backlog became non-empty if that is later.
	quietSince time.Time
	lastProbe  time.Time
	// probeTimer triggers the next probe: a call beyond the concurrency limit, which tests whether the procedure still
	// answers. It runs while a call other than a retry is waiting, and is nil until first needed.
	probeTimer *time.Timer
}

func newProcedure(routers int) *procedure {
	return &procedure{window: newAdaptiveLimit(routers), bySubject: map[uint64]int{}}
}

// isUnused reports whether the procedure has had no call for measurementTTL.
func (p *procedure) isUnused() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.requests == 0 && time.Since(p.lastEnd) > measurementTTL
}

// admitOrQueue admits r and returns true if the limits allow it. Otherwise it queues r. routers is the size of the cluster.
func (p *procedure) admitOrQueue(r *request, routers int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	p.requests++
	if p.bySubject[r.subjectHash] > 0 {
		r.subject = r.proofHash
	}
	p.bySubject[r.subjectHash]++
	p.window.routers = routers
	if p.backlog.Len() == 0 {
		p.quietSince = now
		p.window.fastest = 0
		p.window.expire(now)
	}
	if p.waiting.len() == 0 {
		p.window.releaseUnused(p.backlog.Len())
	}
	r.retry = p.waiting.unanswered.has(r.subject)
	if p.backlog.Len() < p.window.size() && (!r.retry || p.retryLimiter.admitsRetry(now)) {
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
		p.retryLimiter.retries++
	}
	p.callsMade++
	r.number = p.callsMade
	r.began = now
	r.position = p.backlog.Len()
	r.limit = p.window.size()
	if r.admitted != nil {
		close(r.admitted)
	}
}

// end records the outcome of an open call, and admits waiting calls. A call that was canceled before its answer does not
// affect the limits.
func (p *procedure) end(r *request, answered, canceled bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	took := now.Sub(r.began)
	switch {
	case answered:
		p.answers = AnswerStats{Last: now}
		p.waiting.unanswered.remove(r.subject)
		p.retryLimiter.recordAnswer(r, now)
		if r.inBacklog != nil {
			p.window.measure(measurement{position: r.position, overtaken: p.removeEarlierFromBacklog(r), took: took}, now)
			p.quietSince = now
		}
	case canceled:
	case took < timedOutAfter: // failed too early for a timeout: the procedure has no callee, or lost it
		p.answers.recordMiss(now)
	default:
		p.answers.recordMiss(now)
		p.waiting.unanswered.add(r.subject)
		p.retryLimiter.recordTimeout(r, now)
		p.window.recordTimeout(r.limit, r.inBacklog != nil, now)
	}
	p.removeCall(r, now)
}

// removeEarlierFromBacklog removes the calls made before the given answered call from the list of calls that may still be
// queued inside the procedure. The procedure must have started them. It returns their number.
func (p *procedure) removeEarlierFromBacklog(answered *request) int {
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

// giveUp removes a call that is still waiting, or that was admitted but will not be made.
func (p *procedure) giveUp(r *request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if r.isQueued {
		p.waiting.remove(r)
	}
	p.removeCall(r, time.Now())
}

// removeCall removes a call, and admits waiting ones.
func (p *procedure) removeCall(r *request, now time.Time) {
	if r.inBacklog != nil {
		p.removeFromBacklog(r)
	}
	if r.retry && !r.began.IsZero() {
		p.retryLimiter.retries--
	}
	p.requests--
	p.bySubject[r.subjectHash]--
	if p.bySubject[r.subjectHash] == 0 {
		delete(p.bySubject, r.subjectHash)
	}
	p.lastEnd = now
	for p.backlog.Len() < p.window.size() && p.waiting.len() > 0 && (p.waiting.hasProbe() || p.retryLimiter.admitsRetry(now)) {
		p.open(p.waiting.pop(), now)
	}
	p.scheduleProbe(now)
}

// refuseIfSilent reports whether r should fail, because it is still waiting and the procedure has answered nothing for the
// given timeout. If so, the next call for the same client or request counts as a retry.
func (p *procedure) refuseIfSilent(r *request, timeout time.Duration) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !r.isQueued || time.Since(p.answers.Last) < timeout {
		return false
	}
	p.answers.recordMiss(time.Now())
	p.waiting.unanswered.add(r.subject)
	return true
}

// untilProbe returns the time until the next probe, a call beyond the limit, is due.
func (p *procedure) untilProbe(now time.Time) time.Duration {
	first, next := p.window.probeDelays(now)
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

// probe admits one call beyond the concurrency limit, if that is due, to test whether the procedure still answers.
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
