package loadgen

import (
	"errors"
	"time"
)

// maxOpen bounds the memory of offered calls that get no answer.
const maxOpen = 100_000

var errTooManyOpen = errors.New("not sent: too many calls are open")

// Offer starts calls at a steady rate per second, whether or not earlier ones are answered. Unlike lanes, it can overload a
// server. call gets the number of its call, and runs in a goroutine of its own.
//
// A latency counts from the time at which the call was due, so a generator that falls behind hides no wait.
func (g *Generator) Offer(rate float64, call func(n int) error) {
	began := time.Now()
	g.lanes.Go(func() {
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
			g.lanes.Go(func() {
				defer g.open.Add(-1)
				g.record(due, call(n))
			})
		}
	})
}

// sleepUntil waits for a time, and reports false if the generator was stopped before.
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
