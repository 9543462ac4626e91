package dealer

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/shedding"
)

// countQueueRefusal counts a call that the queue of its procedure has refused. f may be nil.
func (f *Figures) countQueueRefusal() {
	if f == nil {
		return
	}
	if f.refusals.Load() == nil {
		f.refusals.CompareAndSwap(nil, new(shedding.Meter))
	}
	f.refusals.Load().Refused(time.Now())
}

// QueueRefusals returns the counts of the calls that the queue of the procedure has refused.
func (f *Figures) QueueRefusals() shedding.Counts { return f.refusals.Load().Counts(time.Now()) }
