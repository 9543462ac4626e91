package opencalls

import "time"

const (
	// uncachedLatency is the latency from which an answer is assumed to come from the procedure's workers, and not from a
	// cache.
	uncachedLatency = 500 * time.Millisecond
	// runPause is the time without an uncached answer after which the statistics of the answers start afresh.
	runPause = 5 * time.Second
	// minTimeoutsBehind is how many calls made after the answered calls must time out to indicate a queue. Each timeout
	// among the answered calls requires that many more.
	minTimeoutsBehind = 8
	// retryLimitDuration is how long retries stay limited after the procedure's internal queue is estimated to be empty.
	retryLimitDuration = 15 * time.Second
)

// hiddenQueue detects that a procedure queues calls internally behind a cache. It then limits the open retries, which are
// the calls for a Call.Subject whose last call got no answer.
//
// Answers from a cache overtake calls that the procedure has not started, so the adaptive limit lets a whole burst into the
// procedure's queue. The burst is then answered in order with growing latency, until all remaining calls time out. Hanging
// calls and slow parallel workers look different: their timeouts are scattered among the answers.
//
// The procedure still works on the calls that have timed out, which takes at most the time that the burst needs anyway. Few
// retries are made meanwhile, and afterwards as many as the procedure answers in time. So clearing a burst takes about twice
// that time. First attempts are never held back by this limit, so clients whose answer is cached still get in at once.
//
// A router that gets fewer than two of the queue's answers, or no late answer, cannot distinguish the queue from hanging
// calls. That happens if the procedure stalls or needs seconds for a call, or if other routers have filled the queue.
// Accepting weaker evidence would delay retries at procedures that work in parallel. In these cases only a declared
// concurrency limit ends the retry storm. A slow procedure that keeps working on interrupted calls also needs spec.queue, so
// that these calls still count against its concurrency limit.
type hiddenQueue struct {
	run answerRun
	// retries counts the open retries. limit, which is at least 1, caps them up to the time until.
	retries, limit int
	until          time.Time
	// pace is the estimated time that the procedure's queue needs per call of this router.
	pace time.Duration
	// found is when the queue was detected. busyUntil is the earliest time at which the procedure can have finished the
	// calls that timed out. If a later call is answered before then, there is no queue, or the procedure drops calls that
	// time out.
	found, busyUntil time.Time
	// lastAnswer is when a retry was last answered.
	lastAnswer time.Time
}

// answerRun holds the statistics of the latest series of answers that did not come from a cache.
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
	// earlierTimeouts counts the timed-out calls whose sequence number is below the mean of the answered calls. Such
	// timeouts are rare if the procedure works through a queue in order. laterTimeouts counts the timed-out calls that were
	// made no earlier than the newest answered call. It is reset when a newer call is answered.
	earlierTimeouts, laterTimeouts int
}

func (a *answerRun) add(r *request, now time.Time) {
	took := now.Sub(r.began)
	// Start a new series after a pause, or if the latency has halved: in a growing queue, no call is much quicker than an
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
	// Raise the limit as far as q.pace allows. Beyond that, raise it only for timely uncached answers, which show that the
	// workers have become faster.
	hasRoom := time.Duration(q.limit+1)*q.pace <= lateLatency || took >= uncachedLatency && took < targetLatency
	if hasRoom && q.retries >= q.limit {
		q.limit++
	}
}

// timedOut records that an open call got no answer.
func (q *hiddenQueue) timedOut(r *request, now time.Time) {
	q.run.addTimeout(r)
	if now.Before(q.until) {
		// Allow twice the estimate, because lifting the limit too early would fill the queue again.
		q.until = q.until.Add(2 * q.pace)
		q.busyUntil = q.busyUntil.Add(q.pace / 4)
		if r.retry && now.Sub(q.lastAnswer) > lateLatency {
			q.limit = max(q.limit/2, 1)
		}
		return
	}
	// If no later call has been answered, window.timedOut handles the timeout instead.
	if r.inBacklog == nil && q.run.showsQueue(now) {
		q.pace = min(q.run.last.Sub(q.run.began)/time.Duration(q.run.answers), targetLatency)
		q.limit = 1
		q.found = now
		q.busyUntil = now
		q.until = now.Add(retryLimitDuration + 2*time.Duration(q.run.laterTimeouts)*q.pace)
	}
}
