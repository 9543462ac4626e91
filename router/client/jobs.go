package client

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"reflect"
	"runtime"
	"runtime/debug"
	"time"
)

const (
	// jobRestartPause follows a job that has returned by itself.
	jobRestartPause = time.Second
	// firstJobBackoff and maxJobBackoff bound the pause after a job has failed.
	firstJobBackoff = 500 * time.Millisecond
	maxJobBackoff   = 30 * time.Second
	// movingJobBackoff bounds that pause after a long run. It is enough for routers to move the job of a pool.
	movingJobBackoff = 2 * time.Second
	// stableJobRun is how long a job must have run for its earlier failures to be forgotten.
	stableJobRun = 5 * time.Minute
)

// job is a background job of a Service. While it runs, its fields belong to its own goroutine.
type job struct {
	work func(context.Context, *Lease) error
	name string
	// due is when it may start again.
	due time.Time
	// backoff is the pause after its next failure.
	backoff time.Duration
}

// Job declares a background job. It runs while this instance is the active one and holds the lease of its WampService, with
// the contexts that [Registration.WhileActive] describes.
//
// A job that fails or panics is logged and started again with a back-off, and one that returns by itself after a second.
// Calls go on meanwhile. All jobs share one lease, which is released whenever none of them runs.
func (s *Service) Job(work func(ctx context.Context, lease *Lease) error) {
	name := runtime.FuncForPC(reflect.ValueOf(work).Pointer()).Name()
	s.declare(func() { s.jobs = append(s.jobs, &job{work: work, name: name, backoff: firstJobBackoff}) })
}

// untilNextJob returns the time until a job is due. No job may be running.
func (s *Service) untilNextJob() time.Duration {
	next := time.Duration(math.MaxInt64)
	for _, j := range s.jobs {
		next = min(next, time.Until(j.due))
	}
	return next
}

// runJobs starts each job when it is due, until ctx ends. It returns as soon as no job runs.
func (s *Service) runJobs(ctx context.Context, lease *Lease) {
	running := map[*job]bool{}
	returned := make(chan *job)
	for {
		wait := time.Duration(math.MaxInt64)
		for _, j := range s.jobs {
			if running[j] || ctx.Err() != nil {
				continue
			}
			if left := time.Until(j.due); left > 0 {
				wait = min(wait, left)
				continue
			}
			running[j] = true
			go func() {
				if failed := j.run(ctx, lease); failed {
					s.client.jobFailed.Store(true)
				}
				returned <- j
			}()
		}
		if len(running) == 0 {
			return
		}
		var due <-chan time.Time
		if wait != math.MaxInt64 {
			due = time.After(wait)
		}
		select {
		case j := <-returned:
			delete(running, j)
		case <-due:
		}
	}
}

// run runs the job once, and sets when it is due again.
func (j *job) run(ctx context.Context, lease *Lease) (failed bool) {
	began := time.Now()
	err := j.recovering(ctx, lease)
	stopped := ctx.Err() != nil
	if err == nil || stopped && errors.Is(err, context.Canceled) {
		j.backoff = firstJobBackoff
		if !stopped {
			j.due = time.Now().Add(jobRestartPause)
		}
		return false
	}
	switch ran := time.Since(began); {
	case ran > stableJobRun:
		j.backoff = firstJobBackoff
	case ran > maxJobBackoff:
		j.backoff = min(j.backoff, movingJobBackoff)
	}
	slog.Error("job failed", "job", j.name, "term", lease.Term, "retryIn", j.backoff, "error", err)
	j.due = time.Now().Add(j.backoff)
	j.backoff = min(2*j.backoff, maxJobBackoff)
	return true
}

// recovering calls the job's function, and returns a panic as an error.
func (j *job) recovering(ctx context.Context, lease *Lease) (err error) {
	defer func() {
		if value := recover(); value != nil {
			err = fmt.Errorf("panic: %v\n%s", value, debug.Stack())
		}
	}()
	return j.work(ctx, lease)
}
