package opencalls

import "time"

const (
	// uncachedLatency is the latency from which the router assumes that an authenticator or authorizer has computed an
	// answer, and not taken it from a cache of its own.
	uncachedLatency = 500 * time.Millisecond
	// The router collects the latencies of an authenticator's or authorizer's slow answers, to detect that it queues calls
	// internally. These statistics are reset after statsResetAfter without a slow answer.
	statsResetAfter = 5 * time.Second
	// minTrailingTimeouts is how many of the last calls of a burst must time out before the router assumes that an
	// authenticator or authorizer queues calls internally. Such a procedure answers the first calls and lets the rest time
	// out. So each timeout of an early call speaks against a queue, and raises the threshold by another minTrailingTimeouts.
	minTrailingTimeouts = 8
	// retryLimitDuration is how long retries to an overloaded authenticator or authorizer stay limited after its internal
	// queue is estimated to be empty.
	retryLimitDuration = 15 * time.Second
)

// retryLimiter detects an authenticator or authorizer that answers some calls from a cache, and queues the others
// internally. It then limits the concurrent retries, which are the calls for a client or request whose last call got no
// answer.
//
// Answers from a cache overtake calls that the procedure has not started, so the adaptive limit lets a whole burst into the
// procedure's queue. The burst is then answered in order with growing latency, until all remaining calls time out. Hanging
// calls and slow parallel workers look different: their timeouts are scattered among the answers.
//
// An overloaded procedure keeps working on the calls of a burst that have timed out. That takes at most as long as answering
// the whole burst. The router allows few retries meanwhile, and afterwards as many as the procedure answers in time. So
// clearing a burst takes about twice that time. First attempts are never held back by this limit, so clients whose answer is
// cached still get in at once.
//
// To distinguish a queue inside the procedure from calls that hang, a router needs at least two slow answers, including one
// close to the timeout. They are missing if the procedure stalls or needs seconds for a call, or if other routers have
// filled the queue. Accepting weaker evidence would delay retries at procedures that work in parallel. In these cases only a
// declared concurrency limit ends the retry storm. A slow procedure that keeps working on interrupted calls also needs
// spec.queue, so that these calls still count against its concurrency limit.
type retryLimiter struct {
	stats latencyStats
	// retries is the number of retried calls in flight. limit, which is at least 1, caps that number until limitedUntil.
	retries, limit int
	limitedUntil   time.Time
	// timePerCall estimates how long the overloaded authenticator or authorizer needs for each queued call of this router.
	timePerCall time.Duration
	// queueDetectedAt is when the procedure was found to queue calls internally. busyUntil is the earliest time at which it
	// can have finished the calls that timed out. If a later call is answered before then, there is no queue, or the
	// procedure drops calls that time out.
	queueDetectedAt, busyUntil time.Time
	// lastAnswer is when a retry was last answered.
	lastAnswer time.Time
}

// latencyStats describes the latest series of slow answers from an authenticator or authorizer, and the timeouts around
// them. Quick answers are left out, since they may come from its cache.
type latencyStats struct {
	// began is when the first answered call was made, and last the time of the last answer.
	began, last time.Time
	answers     int
	// newestCallStart is when the latest of the answered calls was made. Calls that are opened together arrive in any order.
	newestCallStart time.Time
	// firstLatency is the latency of the first answer, and newestLatency the latency of the most recently made call that was
	// answered.
	firstLatency, newestLatency time.Duration
	// sequenceNumberSum is the sum of the answered calls' sequence numbers, from which their mean is computed.
	sequenceNumberSum uint64
	// If a procedure works through a queue in order, its early calls are answered and its late calls time out.
	// earlierTimeouts counts the timeouts against that pattern: calls whose sequence number is below the mean of the
	// answered calls. laterTimeouts counts those that fit it: calls made no earlier than the newest answered call. It is
	// reset when a newer call is answered.
	earlierTimeouts, laterTimeouts int
}

func (s *latencyStats) add(r *request, now time.Time) {
	took := now.Sub(r.began)
	// Reset the statistics after a pause, or if the latency has halved: in a growing queue, no call is much quicker than an
	// earlier call.
	if now.Sub(s.last) > statsResetAfter || r.began.After(s.newestCallStart) && took < s.newestLatency/2 {
		*s = latencyStats{began: r.began, firstLatency: took}
	}
	s.last = now
	s.answers++
	s.sequenceNumberSum += r.number
	if !r.began.Before(s.newestCallStart) {
		s.newestCallStart = r.began
		s.newestLatency = took
		s.laterTimeouts = 0
	}
}

func (s *latencyStats) addTimeout(r *request) {
	switch {
	case r.number*uint64(s.answers) < s.sequenceNumberSum:
		s.earlierTimeouts++
	case !r.began.Before(s.newestCallStart):
		s.laterTimeouts++
	}
}

// indicatesQueueing reports whether the latency has grown from call to call until it neared the timeout, and the following calls
// time out.
func (s *latencyStats) indicatesQueueing(now time.Time) bool {
	grewLate := s.newestLatency > nearTimeoutLatency && s.newestLatency > s.firstLatency+s.firstLatency/2
	return grewLate && s.laterTimeouts >= minTrailingTimeouts*(1+s.earlierTimeouts) && s.earlierTimeouts <= s.answers && now.Sub(s.last) <= retryLimitDuration
}

// admitsRetry reports whether a further retry may be opened.
func (l *retryLimiter) admitsRetry(now time.Time) bool {
	return l.retries < l.limit || !now.Before(l.limitedUntil)
}

// recordAnswer records the answer to an open call.
func (l *retryLimiter) recordAnswer(r *request, now time.Time) {
	took := now.Sub(r.began)
	if took >= uncachedLatency {
		if r.began.After(l.queueDetectedAt) && now.Before(l.busyUntil) {
			*l = retryLimiter{retries: l.retries}
		}
		l.stats.add(r, now)
	}
	if !r.retry || !now.Before(l.limitedUntil) {
		return
	}
	l.lastAnswer = now
	if took >= uncachedLatency { // a computed answer shows that the procedure has worked off the timed-out calls
		l.limitedUntil = now.Add(retryLimitDuration)
	}
	// Allow one more concurrent retry if, at the estimated time per call, all would be answered in time. Also allow it after
	// an answer that is timely but too slow for a cache hit, which shows that the procedure has become faster.
	hasRoom := time.Duration(l.limit+1)*l.timePerCall <= nearTimeoutLatency || took >= uncachedLatency && took < targetLatency
	if hasRoom && l.retries >= l.limit {
		l.limit++
	}
}

// recordTimeout records that an open call got no answer.
func (l *retryLimiter) recordTimeout(r *request, now time.Time) {
	l.stats.addTimeout(r)
	if now.Before(l.limitedUntil) {
		// Prolong the limit on retries by twice the estimated time for this call, because lifting it too early would
		// overload the procedure again.
		l.limitedUntil = l.limitedUntil.Add(2 * l.timePerCall)
		l.busyUntil = l.busyUntil.Add(l.timePerCall / 4)
		if r.retry && now.Sub(l.lastAnswer) > nearTimeoutLatency {
			l.limit = max(l.limit/2, 1)
		}
		return
	}
	// Check whether the procedure queues calls internally only if it has answered a call that was made after r. Otherwise
	// adaptiveLimit, which caps all open calls, handles the timeout.
	if r.inBacklog == nil && l.stats.indicatesQueueing(now) {
		l.timePerCall = min(l.stats.last.Sub(l.stats.began)/time.Duration(l.stats.answers), targetLatency)
		l.limit = 1
		l.queueDetectedAt = now
		l.busyUntil = now
		l.limitedUntil = now.Add(retryLimitDuration + 2*time.Duration(l.stats.laterTimeouts)*l.timePerCall)
	}
}
