package view

import (
	"math"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestQuantiles(t *testing.T) {
	before := v1alpha1.RouterTimes{Count: 10, Short: 5, Seconds: 5, Buckets: map[int]int64{0: 5}}
	// Between the two samples, there were 50 short calls, 40 calls of up to 1 s, and 10 calls of up to 2 s.
	now := v1alpha1.RouterTimes{Count: 110, Short: 55, Seconds: 70, Buckets: map[int]int64{0: 45, 4: 10}}
	recent := TimesSince(now, before)
	if recent.Count != 100 || recent.Short != 50 || recent.Buckets[0] != 40 {
		t.Errorf("Since() = %+v, want 100 calls, of which 50 are short and 40 in bucket 0", recent)
	}
	for share, want := range map[float64]float64{0.5: 0, 0.7: 1000 * math.Exp2(-0.125), 0.9: 1000, 1: 2000} {
		if got := TimeQuantile(recent, share); math.Abs(got-want) > 0.001 {
			t.Errorf("quantile %v is %v ms, want %v", share, got, want)
		}
	}
	if again := TimesSince(before, now); again.Count != 10 {
		t.Errorf("Since() after a restart = %+v, want 10 calls", again)
	}
	if both := SumTimes(recent, before); both.Count != 110 || both.Buckets[0] != 45 || both.Buckets[4] != 10 {
		t.Errorf("Sum() = %+v, want 110 calls, of which 45 are in bucket 0 and 10 in bucket 4", both)
	}
}
