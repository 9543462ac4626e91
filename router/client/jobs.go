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

	"github.com/cenkalti/backoff/v7"
)

const (
	// jobRestartPause is the delay before restarting a job that returned nil without being asked to stop.
	jobRestartPause = time.Second
	// firstJobBackoff and maxJobBackoff bound the pause after a job has failed.
	firstJobBackoff = 500 * time.Millisecond
	maxJobBackoff   = 30 * time.Second
	// longRunJobBackoff caps the restart delay of a job that ran for longer than maxJobBackoff before it failed. The
	// delay is still long enough for routers to give the job to another instance.
	longRunJobBackoff = 2 * time.Second
	// jobBackoffResetAfter is how long a job must have run for its earlier failures to be forgotten.
	jobBackoffResetAfter = 5 * time.Minute
)

// job is a background job of a Service. While the job runs, only its goroutine may access its fields.
type job struct {
	work func(context.Context, *Lease) error
	name string
	// due is the earliest time at which the job may start again.
	due time.Time
	// delays yields the restart delays after the job's next failures.
	delays *backoff.ExponentialBackOff
}

// resetDelays makes first the restart delay after the job's next failure.
func (j *job) resetDelays(first time.Duration) { j.delays = newBackoff(first, maxJobBackoff) }

// Job declares a background job. It runs while this instance is the active one and holds the lease of its WampService, with
// the contexts that [Registration.WhileActive] describes.
//
// If a job fails or panics, the error is logged and the job restarts with a back-off. A job that returns nil without being
// asked to stop restarts after a second. The service keeps answering calls meanwhile. All jobs share one lease, which is
// released whenever none of them runs.
func (s *Service) Job(work func(ctx context.Context, lease *Lease) error) {
	name := runtime.FuncForPC(reflect.ValueOf(work).Pointer()).Name()
	s.declare(func() {
		s.jobs = append(s.jobs, &job{work: work, name: name, delays: newBackoff(firstJobBackoff, maxJobBackoff)})
	})
}

// untilNextJob returns the time until the next job is due to start. It must not be called while a job is running.
func (s *Service) untilNextJob() time.Duration {
	next := time.Duration(math.MaxInt64)
	for _, j := range s.jobs {
		next = min(next, time.Until(j.due))
	}
	return next
}

// leaseOnce requests the lease, and runs the jobs once if it is granted.
func (s *Service) leaseOnce(ctx context.Context, on *session) error {
	if refusal := s.candidacy.refusal(); refusal != nil {
		return errors.New(*refusal)
	}
	return s.leaseCandidates.leaseOnce(ctx, on, s.runJobs)
}

// awaitJobs returns when no job runs.
func (s *Service) awaitJobs() {
	s.jobsRunning <- struct{}{}
	<-s.jobsRunning
}

// runJobs starts each job when it is due, until ctx ends. It returns as soon as no job runs.
func (s *Service) runJobs(ctx context.Context, lease *Lease) {
	s.jobsRunning <- struct{}{}
	defer func() { <-s.jobsRunning }()
	s.candidacy.timeline.hurry()
	running := map[*job]bool{}
	type outcome struct {
		job    *job
		failed bool
	}
	returned := make(chan outcome)
	failed := false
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
			go func() { returned <- outcome{j, j.run(ctx, lease)} }()
		}
		if len(running) == 0 {
			lease.endedByFailure = failed
			return
		}
		if failed {
			s.client.jobFailed.Store(true)
			failed = false
		}
		var due <-chan time.Time
		if wait != math.MaxInt64 {
			due = time.After(wait)
		}
		select {
		case ended := <-returned:
			delete(running, ended.job)
			failed = ended.failed
		case <-due:
		}
	}
}

// run runs the job once, and sets when it is due again.
func (j *job) run(ctx context.Context, lease *Lease) (failed bool) {
	began := time.Now()
	err := j.runRecovering(ctx, lease)
	stopped := ctx.Err() != nil
	if err == nil || stopped && errors.Is(err, context.Canceled) {
		j.resetDelays(firstJobBackoff)
		if !stopped {
			j.due = time.Now().Add(jobRestartPause)
		}
		return false
	}
	switch ran := time.Since(began); {
	case ran > jobBackoffResetAfter:
		j.resetDelays(firstJobBackoff)
	case ran > maxJobBackoff:
		j.resetDelays(min(j.delays.NextBackOff(), longRunJobBackoff))
	}
	delay := j.delays.NextBackOff()
	slog.Error("job failed", "job", j.name, "term", lease.Term, "retryIn", delay, "error", err)
	j.due = time.Now().Add(delay)
	return true
}

// runRecovering calls the job's function, and returns a panic as an error.
func (j *job) runRecovering(ctx context.Context, lease *Lease) (err error) {
	defer func() {
		if value := recover(); value != nil {
			err = fmt.Errorf("panic: %v\n%s", value, debug.Stack())
		}
	}()
	return j.work(ctx, lease)
}
