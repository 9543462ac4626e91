package opencalls

import "time"

const (
	// uncachedLatency is the latency from which the router assumes that an authenticator or authorizer has computed an
	// answer, and not taken it from a cache of its own.
	uncachedLatency = 500 * time.Millisecond
	// The router collects the latencies of an authenticator's or authorizer's slow answers, to detect that it queues calls
	// internally. These statistics are reset after statsResetAfter without a slow answer.
	runPause = 5 * time.Second
	// An overloaded authenticator or authorizer answers the first calls of a burst, and lets the rest time out.
	// minTrailingTimeouts is how many of these later calls must time out before the router assumes such a queue. Each
	// timeout of an early call speaks against a queue, and requires that many more.
	minTimeoutsBehind = 8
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
type hiddenQueue struct {
	run answerRun
	// retries is the number of retried calls in flight. limit, which is at least 1, caps that number until limitedUntil.
	retries, limit int
	until          time.Time
	// timePerCall estimates how long the overloaded authenticator or authorizer needs for each queued call of this router.
	pace time.Duration
	// queueDetectedAt is when the procedure was found to queue calls internally. busyUntil is the earliest time at which it
	// can have finished the calls that timed out. If a later call is answered before then, there is no queue, or the
	// procedure drops calls that time out.
	found, busyUntil time.Time
	// lastAnswer is when a retry was last answered.
	lastAnswer time.Time
}

// latencyStats describes the latest series of slow answers from an authenticator or authorizer, and the timeouts around
// them. Quick answers are left out, since they may come from its cache.
type answerRun struct {
	// began is when the first answered call was made, and last the time of the last answer.
	began, last time.Time
	answers     int
	// newest is when the latest of the answered calls was made. Calls that are opened together arrive in any order.
	newest time.Time
	// firstTook is the latency of the first answer, and newestTook the latency of the most recently made call that was
	// answered.
	firstTook, newestTook time.Duration
	// numberSum is the sum of the answered calls' sequence numbers, from which their mean is computed.
	numberSum uint64
	// If a procedure works through a queue in order, its early calls are answered and its late calls time out.
	// earlierTimeouts counts the timeouts against that pattern: calls whose sequence number is below the mean of the
	// answered calls. laterTimeouts counts those that fit it: calls made no earlier than the newest answered call. It is
	// reset when a newer call is answered.
	earlierTimeouts, laterTimeouts int
}

func (a *answerRun) add(r *request, now time.Time) {
	took := now.Sub(r.began)
	// Reset the statistics after a pause, or if the latency has halved: in a growing queue, no call is much quicker than an
	// earlier call.
	if now.Sub(a.last) > runPause || r.began.After(a.newest) && took < a.newestTook/2 {
		*a = answerRun{began: r.began, firstTook: took}
	}
	a.last = now
	a.answers++
	a.numberSum += r.number
	if !r.began.Before(a.newest) {
		a.newest = r.began
		a.newestTook = took
		a.laterTimeouts = 0
	}
}

func (a *answerRun) addTimeout(r *request) {
	switch {
	case r.number*uint64(a.answers) < a.numberSum:
		a.earlierTimeouts++
	case !r.began.Before(a.newest):
		a.laterTimeouts++
	}
}

// showsQueue reports whether the latency has grown from call to call until it neared the timeout, and the following calls
// time out.
func (a *answerRun) showsQueue(now time.Time) bool {
	grewLate := a.newestTook > lateLatency && a.newestTook > a.firstTook+a.firstTook/2
	return grewLate && a.laterTimeouts >= minTimeoutsBehind*(1+a.earlierTimeouts) && a.earlierTimeouts <= a.answers && now.Sub(a.last) <= retryLimitDuration
}

// admitsRetry reports whether a further retry may be opened.
func (q *hiddenQueue) admitsRetry(now time.Time) bool {
	return q.retries < q.limit || !now.Before(q.until)
}

// answered records the answer to an open call.
func (q *hiddenQueue) answered(r *request, now time.Time) {
	took := now.Sub(r.began)
	if took >= uncachedLatency {
		if r.began.After(q.found) && now.Before(q.busyUntil) {
			*q = hiddenQueue{retries: q.retries}
		}
		q.run.add(r, now)
	}
	if !r.retry || !now.Before(q.until) {
		return
	}
	q.lastAnswer = now
	if took >= uncachedLatency { // the procedure has finished the calls that had timed out
		q.until = now.Add(retryLimitDuration)
	}
	// Allow one more concurrent retry if, at the estimated time per call, all would be answered in time. Also allow it after
	// an answer that is timely but too slow for a cache hit, which shows that the procedure has become faster.
	hasRoom := time.Duration(q.limit+1)*q.pace <= lateLatency || took >= uncachedLatency && took < targetLatency
	if hasRoom && q.retries >= q.limit {
		q.limit++
	}
}

// timedOut records that an open call got no answer.
func (q *hiddenQueue) timedOut(r *request, now time.Time) {
	q.run.addTimeout(r)
	if now.Before(q.until) {
		// Prolong the limit on retries by twice the estimated time for this call, because lifting it too early would
		// overload the procedure again.
		q.until = q.until.Add(2 * q.pace)
		q.busyUntil = q.busyUntil.Add(q.pace / 4)
		if r.retry && now.Sub(q.lastAnswer) > lateLatency {
			q.limit = max(q.limit/2, 1)
		}
		return
	}
	// Look for an internal queue only if a later call has been answered. Otherwise the general limit on open calls handles
	// the timeout.
	if r.inBacklog == nil && q.run.showsQueue(now) {
		q.pace = min(q.run.last.Sub(q.run.began)/time.Duration(q.run.answers), targetLatency)
		q.limit = 1
		q.found = now
		q.busyUntil = now
		q.until = now.Add(retryLimitDuration + 2*time.Duration(q.run.laterTimeouts)*q.pace)
	}
}
