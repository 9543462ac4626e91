package metrics

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/calllog"
)

// The buckets are narrow enough to show the median within 21%. If all calls take the same time, histogram_quantile reports the
// middle of their bucket.
func TestClassicBucketsShowTheMedian(t *testing.T) {
	t.Parallel()
	for d := 70 * time.Millisecond; d <= 2*time.Second; d += 10 * time.Millisecond {
		var h calllog.Histogram
		var c calllog.Durations
		h.Observe(d)
		h.AddTo(&c)
		i := slices.IndexFunc(callDurationBounds, func(exponent float64) bool { return c.UpTo(exponent) == 1 })
		if median := (calllog.BucketBound(callDurationBounds[i-1]) + calllog.BucketBound(callDurationBounds[i])) / 2; math.Abs(median/d.Seconds()-1) > 0.21 {
			t.Errorf("calls of %v show as %.3f s, want an error of at most 21%%", d, median)
		}
	}
}
