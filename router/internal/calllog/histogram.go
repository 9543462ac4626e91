package calllog

import (
	"math"
	"sync/atomic"
	"time"
)

// This file counts durations in the buckets of Prometheus' native histograms.

// HistogramSchema is the resolution of the buckets: each is 2^(1/4) times as wide as the one before.
const HistogramSchema = 2

const (
	bucketsPerDoubling = 1 << HistogramSchema
	// The buckets range from 2^minExponent to 2^maxExponent seconds, which is from 61 µs to 4.5 hours.
	minExponent, maxExponent = -14, 14
	// bucketsPerBlock is the number of buckets that are allocated together. They fill one cache line.
	bucketsPerBlock = 8
	blockCount      = (maxExponent - minExponent) * bucketsPerDoubling / bucketsPerBlock
)

// ZeroThreshold is the largest duration, in seconds, that is counted as zero.
const ZeroThreshold = 1.0 / (1 << -minExponent)

// bounds holds the float64 mantissas of the bucket boundaries between two powers of two.
var bounds = func() (b [bucketsPerDoubling - 1]uint64) {
	for i := range b {
		b[i] = math.Float64bits(math.Exp2(float64(i+1)/bucketsPerDoubling)) & mantissa
	}
	return b
}()

const mantissa = 1<<52 - 1

// Histogram counts durations. Buckets are allocated when they are first used, since most procedures
// need few. Methods may be called from any goroutine.
type Histogram struct {
	zero atomic.Uint64
	// seconds is the sum of all durations, as the bits of a float64. A sum in nanoseconds would overflow after 107 days with
	// 1,000 calls that are always open.
	seconds atomic.Uint64
	buckets [blockCount]atomic.Pointer[[bucketsPerBlock]atomic.Uint64]
}

// Observe counts a duration.
func (h *Histogram) Observe(d time.Duration) {
	seconds := float64(d) / float64(time.Second)
	if seconds <= ZeroThreshold {
		h.zero.Add(1)
		if d > 0 {
			h.addSeconds(seconds)
		}
		return
	}
	h.addSeconds(seconds)
	at := bucketIndex(seconds)
	some := h.buckets[at/bucketsPerBlock].Load()
	if some == nil {
		h.buckets[at/bucketsPerBlock].CompareAndSwap(nil, new([bucketsPerBlock]atomic.Uint64))
		some = h.buckets[at/bucketsPerBlock].Load()
	}
	some[at%bucketsPerBlock].Add(1)
}

func (h *Histogram) addSeconds(seconds float64) {
	for {
		old := h.seconds.Load()
		if h.seconds.CompareAndSwap(old, math.Float64bits(math.Float64frombits(old)+seconds)) {
			return
		}
	}
}

// bucketIndex returns the bucket of a duration above ZeroThreshold. A bucket includes its upper bound.
func bucketIndex(seconds float64) int {
	bits := math.Float64bits(seconds) - 1
	at := (int(bits>>52) - 1023 - minExponent) * bucketsPerDoubling
	for _, bound := range bounds {
		if bits&mantissa >= bound {
			at++
		}
	}
	return min(at, blockCount*bucketsPerBlock-1)
}

// Durations are the totals of one or more histograms.
type Durations struct {
	Count   uint64
	Zero    uint64  // durations up to ZeroThreshold
	Seconds float64 // the sum of the durations
	// Buckets maps the bucket indexes of a Prometheus native histogram to counts. A bucket's upper bound is 2^(index/4)
	// seconds.
	Buckets map[int]int64
}

// AddTo adds the histogram's counts to c.
func (h *Histogram) AddTo(c *Durations) {
	zero := h.zero.Load()
	c.Zero += zero
	c.Count += zero
	c.Seconds += math.Float64frombits(h.seconds.Load())
	for i := range h.buckets {
		some := h.buckets[i].Load()
		if some == nil {
			continue
		}
		for j := range some {
			if n := some[j].Load(); n > 0 {
				if c.Buckets == nil {
					c.Buckets = map[int]int64{}
				}
				c.Buckets[minExponent*bucketsPerDoubling+i*bucketsPerBlock+j+1] += int64(n)
				c.Count += n
			}
		}
	}
}

// BucketBound returns 2^exponent, in seconds.
func BucketBound(exponent float64) float64 { return math.Exp2(exponent) }

// UpTo returns how many durations were at most BucketBound(exponent). It is exact for multiples of 1/4.
func (c *Durations) UpTo(exponent float64) uint64 {
	n := c.Zero
	for index, count := range c.Buckets {
		if float64(index) <= exponent*bucketsPerDoubling {
			n += uint64(count)
		}
	}
	return n
}
