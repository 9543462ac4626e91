package client

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

// The pause after a job fails grows with repeated failures, and shrinks after a long run. It must be able to exceed 1.5 s, because
// only then do routers move the job to another instance of the pool.
func TestPauseOfAFailingJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := &job{delays: newBackoff(firstJobBackoff, maxJobBackoff)}
		for i, run := range []struct{ takes, pause time.Duration }{
			{31 * time.Second, 500 * time.Millisecond},
			{31 * time.Second, time.Second},
			{31 * time.Second, 2 * time.Second},
			{29 * time.Second, 4 * time.Second},
			{299 * time.Second, 2 * time.Second},
			{301 * time.Second, 500 * time.Millisecond},
		} {
			j.work = func(context.Context, *Lease) error {
				time.Sleep(run.takes)
				return errors.New("no database")
			}
			j.run(t.Context(), &Lease{})
			if pause := time.Until(j.due); pause != run.pause {
				t.Errorf("failure %d, after %v: the pause is %v, want %v", i+1, run.takes, pause, run.pause)
			}
		}
	})
}
