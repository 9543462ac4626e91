package loadgen

import (
	"math"
	"math/bits"
	"time"
)

const subBucketBits = 5 // each power of two has 32 buckets

// Histogram counts durations, accurate to 2 %. It is not safe for concurrent use.
type Histogram struct {
	Count   uint64
	buckets [64 << subBucketBits]uint64
}

// Add counts a duration.
func (h *Histogram) Add(d time.Duration) {
	h.buckets[bucket(d)]++
	h.Count++
}

func bucket(d time.Duration) int {
	v := uint64(max(d, 0))
	e := max(bits.Len64(v)-1-subBucketBits, 0)
	return e<<subBucketBits + int(v>>e)
}

// Since returns a histogram of the durations added since before, which is an earlier copy of h.
func (h *Histogram) Since(before *Histogram) *Histogram {
	added := &Histogram{Count: h.Count - before.Count}
	for i := range h.buckets {
		added.buckets[i] = h.buckets[i] - before.buckets[i]
	}
	return added
}

// Quantile returns the duration that the share q of the values does not exceed, or 0 if there are none.
func (h *Histogram) Quantile(q float64) time.Duration {
	left := uint64(math.Ceil(q * float64(h.Count)))
	for i, n := range h.buckets {
		if n >= left {
			e := max(i>>subBucketBits-1, 0)
			return time.Duration(i-e<<subBucketBits)<<e + 1<<e/2
		}
		left -= n
	}
	return 0
}
