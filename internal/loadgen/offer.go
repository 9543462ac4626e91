package loadgen

import (
	"errors"
	"time"
)

// maxOpen limits the number of unanswered calls of CallAtRate, to bound memory use.
const maxOpen = 100_000

var errTooManyOpen = errors.New("not sent: too many calls are open")

// CallAtRate starts rate calls per second, whether or not earlier calls are answered. Unlike Repeat and Call, it can overload a
// server. Each call runs in its own goroutine, with its sequence number n.
//
// Latency is measured from the time at which a call was due, so it includes any delay in the generator itself.
func (g *Generator) CallAtRate(rate float64, call func(n int) error) {
	began := time.Now()
	g.workers.Go(func() {
		for n := 0; ; n++ {
			due := began.Add(time.Duration(float64(n) * float64(time.Second) / rate))
			if !g.sleepUntil(due) {
				return
			}
			if g.open.Load() >= maxOpen {
				g.record(due, errTooManyOpen)
				continue
			}
			g.open.Add(1)
			g.workers.Go(func() {
				defer g.open.Add(-1)
				g.record(due, call(n))
			})
		}
	})
}

// sleepUntil sleeps until due. It returns false if the generator is stopped first.
func (g *Generator) sleepUntil(due time.Time) bool {
	const checkEvery = 50 * time.Millisecond
	for !g.stopped.Load() {
		left := time.Until(due)
		if left <= 0 {
			return true
		}
		time.Sleep(min(left, checkEvery))
	}
	return false
}
