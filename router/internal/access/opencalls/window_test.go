package opencalls

import (
	"testing"
	"time"
)

// The calls that are open at a timeout were made under the old limit, so their late answers say nothing about the new limit.
func TestOneOverloadLowersTheLimitOnce(t *testing.T) {
	now := time.Now()
	limit := adaptiveLimit{routers: 1, limit: 100}
	timely := measurement{position: 16, took: 2 * time.Second}
	late := measurement{position: 100, took: 4 * time.Second}
	limit.measure(timely, now)
	limit.measure(late, now)

	limit.recordTimeout(100, false, now)
	for range 50 {
		limit.measure(late, now)
	}

	if got := limit.size(); got != 50 {
		t.Errorf("the limit is %d, want the 50 calls that the procedure starts within %s", got, targetLatency)
	}
}
