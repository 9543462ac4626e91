package calllog

import (
	"math"
	"testing"
	"time"
)

// A duration is counted in the bucket whose bounds it lies between.
func TestBuckets(t *testing.T) {
	for _, d := range []time.Duration{
		0, time.Microsecond, 61 * time.Microsecond, 62 * time.Microsecond, time.Millisecond, 250 * time.Millisecond, 594 * time.Millisecond,
		595 * time.Millisecond, time.Second - 1, time.Second, time.Second + 1, 2 * time.Second, time.Hour,
	} {
		var h Histogram
		h.Observe(d)
		var c Durations
		h.AddTo(&c)
		if c.Count != 1 || math.Abs(c.Seconds-d.Seconds()) > 1e-12 {
			t.Errorf("%v: count %d, sum %v, want 1 and that duration", d, c.Count, c.Seconds)
		}
		if d.Seconds() <= ZeroThreshold {
			if c.Zero != 1 {
				t.Errorf("%v is not counted as zero", d)
			}
			continue
		}
		for index := range c.Buckets {
			low, high := math.Exp2(float64(index-1)/bucketsPerDoubling), math.Exp2(float64(index)/bucketsPerDoubling)
			if s := d.Seconds(); s <= low || s > high {
				t.Errorf("%v is counted in the wrong bucket, from %v to %v", d, low, high)
			}
		}
	}
}

func TestTotals(t *testing.T) {
	var a, b Histogram
	for i := range 1000 {
		a.Observe(time.Duration(i) * time.Millisecond)
	}
	b.Observe(9 * time.Hour) // a duration above the highest bound is counted in the last bucket
	var c Durations
	a.AddTo(&c)
	b.AddTo(&c)
	if c.Count != 1001 || c.UpTo(-1) != 501 || c.UpTo(0) != 1000 || c.UpTo(13) != 1000 || c.UpTo(14) != 1001 {
		t.Errorf("count %d, up to 0.5 s %d, 1 s %d, 2 h %d, 4 h %d, want 1001, 501, 1000, 1000 and 1001",
			c.Count, c.UpTo(-1), c.UpTo(0), c.UpTo(13), c.UpTo(14))
	}
}

// The sum of durations does not overflow. A thousand calls that are always open add up to a thousand years within one year.
func TestSumDoesNotOverflow(t *testing.T) {
	const year = 365 * 24 * time.Hour
	var h Histogram
	for range 1000 {
		h.Observe(year)
	}
	h.Observe(time.Millisecond)
	var c Durations
	h.AddTo(&c)
	if want := 1000*year.Seconds() + 0.001; math.Abs(c.Seconds-want) > 1e-5 {
		t.Errorf("the sum is %f s, want %f", c.Seconds, want)
	}
}

func BenchmarkObserve(b *testing.B) {
	var h Histogram
	for i := range b.N {
		h.Observe(time.Duration(i%1000) * time.Microsecond)
	}
}
