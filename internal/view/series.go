package view

import (
	"time"
)

const (
	// SeriesStep is the interval between two points of a Series. All routers sample at multiples of it, so that their points
	// can be added.
	SeriesStep = 5 * time.Second
	// SeriesLength is how far a series reaches back.
	SeriesLength = 15 * time.Minute
)

// Series is the response of GET /v1/series: a time series of the calls made by one router's callers.
//
// Without a query it covers all calls, and includes MemoryBytes, CPU and Recent. With the parameters realm and service, or
// realm, uri and match, it covers the calls of that service or declared procedure.
type Series struct {
	// First and Latest are the Unix times of the oldest and the newest interval that the router has recorded. Both are 0
	// until the first interval has ended.
	First  int64 `json:"first"`
	Latest int64 `json:"latest"`
	// Points is sorted by time. Intervals without calls may be missing.
	Points []Point `json:"points,omitempty"`
	// MemoryBytes is the memory that the router's process has obtained from the operating system.
	MemoryBytes uint64 `json:"memoryBytes,omitempty"`
	// CPU is the process's CPU usage in the last SeriesStep, in cores. It is nil if unknown.
	CPU *float64 `json:"cpu,omitempty"`
	// Recent sums up the last RecentSteps points for each service, and for each declared procedure outside of services. It
	// omits those without calls.
	Recent []RecentCalls `json:"recent,omitempty"`
}

// RecentSteps is how many of the latest sampling intervals are summed up for the per-service statistics in Series.Recent.
const RecentSteps = 2

// Point holds the statistics of the calls that ended in one SeriesStep interval.
type Point struct {
	// At is the end of the interval, in Unix seconds.
	At     int64  `json:"at"`
	Calls  uint32 `json:"calls"`
	Errors uint32 `json:"errors,omitempty"`
	// P99 is the time in milliseconds that 99 % of the calls took at most. Only declared procedures have it.
	P99 float32 `json:"p99,omitempty"`
}

// Add adds the counts of other to p. It keeps the higher P99, which is an upper bound for the combined calls.
func (p *Point) Add(other Point) {
	p.Calls += other.Calls
	p.Errors += other.Errors
	p.P99 = max(p.P99, other.P99)
}

// RecentCalls holds the call statistics of one service or procedure over the last RecentSteps intervals.
type RecentCalls struct {
	Subject
	Point
}
