package transport

import (
	"testing"
	"time"
)

func TestThrottledClientGetsTheDeclaredRate(t *testing.T) {
	const seconds = 10
	for _, rate := range []int{1, 7, 150, 250, 300, 500, 12345} {
		for _, burst := range []int{1, 10, rate} {
			for _, oversleep := range []time.Duration{0, time.Millisecond} {
				now := time.Unix(0, 0)
				limiter := &rateLimiter{rate: rate, burst: burst, refilledAt: now}
				passed := 0
				for now.Unix() < seconds {
					wait := limiter.take(func() time.Time { return now })
					if wait == 0 {
						passed++
					} else {
						now = now.Add(wait + oversleep)
					}
				}
				if want := seconds * rate; passed > want || passed < want*99/100 {
					t.Errorf("rate %d, burst %d, timers %v late: %d messages, want %d", rate, burst, oversleep, passed, want)
				}
			}
		}
	}
}
