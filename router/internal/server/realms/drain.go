package realms

import (
	"context"
	"sync"
	"time"
)

const (
	// waveEvery and waves spread the end of the sessions, so that clients do not all reconnect to
	// the other replicas at once.
	waveEvery = 50 * time.Millisecond
	waves     = 10
	minWave   = 16 // sessions
	// pollEvery is how often a session that is to end is checked for open calls.
	pollEvery = 5 * time.Millisecond
)

// SendAway ends sessions in waves, each when it has no open calls or when ctx ends.
func (r *Set) SendAway(ctx context.Context) {
	sessions := r.all()
	var leaving sync.WaitGroup
	defer leaving.Wait()
	wave := max(minWave, (len(sessions)+waves-1)/waves)
	for i, h := range sessions {
		if i > 0 && i%wave == 0 && ctx.Err() == nil {
			time.Sleep(waveEvery)
		}
		leaving.Go(func() {
			h.retire(ctx)
			h.session.GoAway()
		})
	}
}

// EndAll ends the remaining sessions as they are, and waits for their answers to GOODBYE.
func (r *Set) EndAll(wait time.Duration) {
	for _, h := range r.all() {
		h.session.GoAway()
	}
	ctx, cancel := context.WithTimeout(context.Background(), wait)
	defer cancel()
	poll(ctx, func() bool { return r.Count()+int(r.closing.Load()) <= 0 })
}
