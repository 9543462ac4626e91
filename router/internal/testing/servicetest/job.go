package servicetest

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// job is background work that runs while its instance has the lease of a procedure. It follows the steps of
// docs/wamp.md.
type job struct {
	instance *instance
	uri      string
	// work records the current run of the job. It is nil before the job begins and after it has stopped.
	work *judge.Work
	// finishing is true if the running job was asked to finish.
	finishing bool
	// releases counts the calls of wamp.service.release. The job ignores the answer to a lease request sent before a release.
	releases int
	// failures counts consecutive failures. pause is the backoff after the last failure, and due is when that backoff ends.
	failures   int
	pause, due time.Duration
}

func (i *instance) jobOf(uri string) *job {
	for _, j := range i.jobs {
		if j.uri == uri {
			return j
		}
	}
	return nil
}

func (i *instance) startJob(uri string) {
	j := &job{instance: i, uri: uri}
	i.jobs = append(i.jobs, j)
	j.request()
}

// runs reports whether the job runs, and has the lease.
func (j *job) runs() bool { return j.work != nil && j.work.Life.To > j.instance.w.driver.Now() }

// request takes or renews the lease.
func (j *job) request() {
	i := j.instance
	if i.stopping && j.work == nil {
		return
	}
	sent := i.w.driver.Now()
	if sent < j.due {
		i.after(j.due-sent, j.request)
		return
	}
	releases := j.releases
	i.call("wamp.service.lease", []any{j.uri}, map[string]any{"wait": true}, func(m *wamp.Message) {
		if m == nil {
			return
		}
		if releases == j.releases {
			j.answered(sent, m)
		}
		pause := time.Millisecond
		if m.Type == wamp.Error {
			pause = retryAfter
		}
		i.after(pause, j.request)
	})
}

func (j *job) answered(sent time.Duration, m *wamp.Message) {
	var lease map[string]any
	if m.Type == wamp.Result {
		lease = arguments(m)[0].(map[string]any)
	}
	held := lease["held"] == true
	recalled := lease["release"] == true
	term := number(lease["term"])
	until := sent + time.Duration(number(lease["duration"]))*time.Millisecond
	switch {
	case j.work != nil && !j.runs():
		j.lose("its lease has run out")
		j.release()
	case j.work != nil && (!held || term != j.work.Term):
		j.lose(outcome(m))
		j.release()
	case j.work != nil:
		j.work.Life.To = until
		j.work.Renewed = j.instance.w.driver.Now()
		if recalled {
			j.finish()
		}
	case !held:
	case recalled || j.instance.stopping || until <= j.instance.w.driver.Now():
		j.release()
	default:
		j.begin(term, until)
	}
}

func (j *job) begin(term uint64, until time.Duration) {
	w := j.instance.w
	w.Stats["job"]++
	w.driver.Logf("%v begins the job of %s in term %d", j.instance, j.uri, term)
	j.instance.useState(term, false)
	j.work = j.instance.newWork(j.uri, term)
	j.work.Job = true
	j.work.Life.To = until
	w.begin(j.work)
	if j.instance.begins != nil {
		j.instance.begins(j.work)
	}
}

// fail ends a running job with an error. It returns the pause before the next attempt, as specified in docs/jobs.md.
func (j *job) fail() time.Duration {
	const (
		firstPause  = 500 * time.Millisecond
		movingPause = 2 * time.Second
	)
	driver := j.instance.w.driver
	driver.Logf("the job of %v FAILS", j.instance)
	switch ran := driver.Now() - j.work.Life.From; {
	case j.failures == 0, ran > stableAfter:
		j.failures = 0
		j.pause = firstPause
	case ran > maxJobPause:
		j.pause = min(2*j.pause, movingPause)
	default:
		j.pause = min(2*j.pause, maxJobPause)
	}
	j.failures++
	j.due = driver.Now() + j.pause
	j.releaseWith(map[string]any{"failed": true})
	return j.pause
}

// finish stops a running job gracefully, which takes up to 500 ms.
func (j *job) finish() {
	if j.work == nil || j.finishing {
		return
	}
	w := j.instance.w
	w.driver.Logf("%v is asked to finish the job of %s", j.instance, j.uri)
	j.finishing = true
	work := j.work
	j.instance.after(between(w.random, 0, 500*time.Millisecond), func() {
		if j.work == work && j.runs() {
			w.Stats["finished job"]++
			j.release()
		}
	})
}

// lose records that the job has lost its lease before it could finish. In a scenario without faults, that fails the test.
func (j *job) lose(why string) {
	w := j.instance.w
	w.driver.Logf("%v loses the lease of %s: %s", j.instance, j.uri, why)
	if w.faultless() {
		w.driver.Failf("(lost lease) %s: %v is cut off although nothing has failed: %s", j.uri, j.work, why)
	}
}

// release stops the job and releases the lease.
func (j *job) release() { j.releaseWith(nil) }

func (j *job) releaseWith(kwargs map[string]any) {
	i := j.instance
	i.w.driver.Logf("%v releases the lease of %s", i, j.uri)
	if j.work != nil {
		j.work.Life.To = min(j.work.Life.To, i.w.driver.Now())
	}
	j.work = nil
	j.finishing = false
	j.releases++
	i.call("wamp.service.release", []any{j.uri}, kwargs, func(*wamp.Message) {})
}
