package dealer

import (
	"sync/atomic"
	"time"
)

// countQueueRefusal counts a call that the queue of its procedure has refused. f may be nil.
func (f *Figures) countQueueRefusal() {
	if f != nil {
		countShed(&f.refusals)
	}
}

// countCanceledByCaller counts a call whose caller canceled it or disconnected before any result. f may be nil.
func (f *Figures) countCanceledByCaller() {
	if f != nil {
		countShed(&f.canceledByCallers)
	}
}

// countShed counts a refused or given-up call in meter, and creates the meter at the first use.
func countShed(meter *atomic.Pointer[SheddingMeter]) {
	if meter.Load() == nil {
		meter.CompareAndSwap(nil, new(SheddingMeter))
	}
	meter.Load().Refused(time.Now())
}

// RecentlyGivenUp returns the number of calls in the last minute whose callers canceled them or disconnected before any
// result.
func (f *Figures) RecentlyGivenUp() uint64 {
	return f.canceledByCallers.Load().Counts(time.Now()).Recent
}

// QueueRefusals returns the counts of the calls that the queue of the procedure has refused.
func (f *Figures) QueueRefusals() SheddingCounts { return f.refusals.Load().Counts(time.Now()) }
