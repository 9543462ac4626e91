package view

import (
	"time"
)

const (
	// SeriesStep is the time between two points of a series. Routers take them at multiples of it, so that the points
	// of several routers can be added.
	SeriesStep = 5 * time.Second
	// SeriesLength is how far a series reaches back.
	SeriesLength = 15 * time.Minute
)

// Series is what GET /v1/series answers: the recent calls of the callers at one router.
//
// Without a query it has all calls, the resources of the router, and Recent. With realm and service, or with realm,
// uri and match, it has the calls of that service or declared procedure.
type Series struct {
	// First and Latest are the times of the first step that the router knows and of the last, in seconds since 1970.
	// Both are 0 before the first step has ended.
	First  int64 `json:"first"`
	Latest int64 `json:"latest"`
	// Points are sorted by time. Steps without calls may be missing.
	Points []Point `json:"points,omitempty"`
	// MemoryBytes is the memory that the process has from the operating system.
	MemoryBytes uint64 `json:"memoryBytes,omitempty"`
	// CPU is the number of processors that the process used in the last step. It is nil if that is not known.
	CPU *float64 `json:"cpu,omitempty"`
	// Recent has the calls in the last RecentSteps of each service, and of each declared procedure outside of services.
	// Those without calls are missing.
	Recent []RecentCalls `json:"recent,omitempty"`
}

// RecentSteps is how many steps Series.Recent covers.
const RecentSteps = 2

// Point is the calls that ended in one step.
type Point struct {
	// At is the end of the step, in seconds since 1970.
	At     int64  `json:"at"`
	Calls  uint32 `json:"calls"`
	Errors uint32 `json:"errors,omitempty"`
	// P99 is the time in milliseconds that 99 % of the calls took at most. Only declared procedures have it.
	P99 float32 `json:"p99,omitempty"`
}

// Add adds the calls of another point. The higher P99 stays, which is an upper bound of that of all calls.
func (p *Point) Add(other Point) {
	p.Calls += other.Calls
	p.Errors += other.Errors
	p.P99 = max(p.P99, other.P99)
}

// RecentCalls is the sum of the latest points of a subject.
type RecentCalls struct {
	Subject
	Point
}
