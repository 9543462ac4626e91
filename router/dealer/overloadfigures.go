package dealer

import (
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/shedding"
)

// countQueueRefusal counts a call that the queue of its procedure has refused. f may be nil.
func (f *Figures) countQueueRefusal() {
	if f != nil {
		countShed(&f.refusals)
	}
}

// countGivenUp counts a call that its caller has canceled or left before any result. f may be nil.
func (f *Figures) countGivenUp() {
	if f != nil {
		countShed(&f.givenUp)
	}
}

// countShed counts a call in a meter, which it creates for the first one.
func countShed(meter *atomic.Pointer[shedding.Meter]) {
	if meter.Load() == nil {
		meter.CompareAndSwap(nil, new(shedding.Meter))
	}
	meter.Load().Refused(time.Now())
}

// RecentlyGivenUp returns how many calls their callers have canceled or left in the last minute, before any result.
func (f *Figures) RecentlyGivenUp() uint64 { return f.givenUp.Load().Counts(time.Now()).Recent }

// QueueRefusals returns the counts of the calls that the queue of the procedure has refused.
func (f *Figures) QueueRefusals() shedding.Counts { return f.refusals.Load().Counts(time.Now()) }
