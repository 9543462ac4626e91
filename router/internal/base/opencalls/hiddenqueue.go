package opencalls

import "time"

const (
	// uncached is the time from which on an answer is taken to come from the procedure's workers, and not from a cache.
	uncached = 500 * time.Millisecond
	// runPause is the time without such an answer that ends a run.
	runPause = 5 * time.Second
	// leastBehind is how many calls must time out behind a run to show a queue, and again for each timeout within the run.
	leastBehind = 8
	// holdFor is how long retries stay bounded after the queue should have become empty.
	holdFor = 15 * time.Second
)

// hiddenQueue detects a queue behind a cache, and then bounds the open retries: the calls about unanswered subjects.
//
// Answers from a cache overtake calls that have not begun, so the window lets a whole burst into the queue. Its calls are
// then answered in their order and ever later, until all further ones time out. Calls that hang and workers that are slow
// in parallel give another picture: their timeouts are scattered among the answers.
//
// The procedure still works on the calls that have timed out, which takes at most the time that the burst needs anyway.
// Few retries are made meanwhile, and afterwards as many as it answers in time. So a storm takes about twice that time.
// First calls are never held back by this bound, and so cached clients still get in at once.
//
// A router that gets fewer than two of the queue's answers, or no late one, cannot tell it from calls that hang. That happens
// if the procedure stalls or needs seconds for a call, or if other routers have filled the queue. Taking weaker evidence
// for a queue delays the retries at parallel procedures. Only a declared concurrency ends such a storm. A slow procedure
// that goes on with interrupted calls also needs spec.queue, so that these keep their places.
type hiddenQueue struct {
	run answerRun
	// retries counts the open retries. Before until, limit bounds them, and is at least 1.
	retries, limit int
	until          time.Time
	// pace is the time that the queue needs for one call of this router.
	pace time.Duration
	// found is when the queue was detected. busyUntil is the earliest time at which it can be done with the calls that have
	// timed out. An earlier answer to a later call disproves the queue, or shows that the procedure drops such calls.
	found, busyUntil time.Time
	// lastAnswer is when a retry was last answered.
	lastAnswer time.Time
}

// answerRun describes the latest answers that were not cached.
type answerRun struct {
	// began is when the first answered call was made, and last the time of the last answer.
	began, last time.Time
	answers     int
	// newest is when the latest of the answered calls was made. Calls that are opened together arrive in any order.
	newest time.Time
	// firstTook and newestTook are how long the first answer took, and that to the newest call.
	firstTook, newestTook time.Duration
	// numbers is the sum of request.number over the answered calls.
	numbers uint64
	// among counts the timeouts of calls that were made before the average answered one, which are rare in a queue.
	// behind counts those of calls from newest on, since its answer.
	among, behind int
}

func (a *answerRun) add(r *request, now time.Time) {
	took := now.Sub(r.began)
	// In a queue that fills, no call is much quicker than an earlier one.
	if now.Sub(a.last) > runPause || r.began.After(a.newest) && took < a.newestTook/2 {
		*a = answerRun{began: r.began, firstTook: took}
	}
	a.last = now
	a.answers++
	a.numbers += r.number
	if !r.began.Before(a.newest) {
		a.newest = r.began
		a.newestTook = took
		a.behind = 0
	}
}

func (a *answerRun) addTimeout(r *request) {
	switch {
	case r.number*uint64(a.answers) < a.numbers:
		a.among++
	case !r.began.Before(a.newest):
		a.behind++
	}
}

// showsQueue reports whether the answers have grown late in the order of their calls, and the calls behind them time out.
func (a *answerRun) showsQueue(now time.Time) bool {
	grewLate := a.newestTook > late && a.newestTook > a.firstTook+a.firstTook/2
	return grewLate && a.behind >= leastBehind*(1+a.among) && a.among <= a.answers && now.Sub(a.last) <= holdFor
}

// admitsRetry reports whether a further retry may be opened.
func (q *hiddenQueue) admitsRetry(now time.Time) bool {
	return q.retries < q.limit || !now.Before(q.until)
}

// answered records the answer to an open call.
func (q *hiddenQueue) answered(r *request, now time.Time) {
	took := now.Sub(r.began)
	if took >= uncached {
		if r.began.After(q.found) && now.Before(q.busyUntil) {
			*q = hiddenQueue{retries: q.retries}
		}
		q.run.add(r, now)
	}
	if !r.retry || !now.Before(q.until) {
		return
	}
	q.lastAnswer = now
	if took >= uncached { // the calls that had timed out are done
		q.until = now.Add(holdFor)
	}
	// The pace sets the limit. Beyond that, only timely answers of the workers show that they have become faster.
	hasRoom := time.Duration(q.limit+1)*q.pace <= late || took >= uncached && took < horizon
	if hasRoom && q.retries >= q.limit {
		q.limit++
	}
}

// timedOut records that an open call got no answer.
func (q *hiddenQueue) timedOut(r *request, now time.Time) {
	q.run.addTimeout(r)
	if now.Before(q.until) {
		q.until = q.until.Add(2 * q.pace) // twice, because an early end would fill the queue again
		q.busyUntil = q.busyUntil.Add(q.pace / 4)
		if r.retry && now.Sub(q.lastAnswer) > late {
			q.limit = max(q.limit/2, 1)
		}
		return
	}
	if r.inBacklog == nil && q.run.showsQueue(now) { // the window handles calls that nothing has overtaken
		q.pace = min(q.run.last.Sub(q.run.began)/time.Duration(q.run.answers), horizon)
		q.limit = 1
		q.found = now
		q.busyUntil = now
		q.until = now.Add(holdFor + 2*time.Duration(q.run.behind)*q.pace)
	}
}
