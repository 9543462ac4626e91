package dealer

import (
	"sync"
	"sync/atomic"
)

// endWatchers has the functions of WhenEnded. Few calls have one, so they are kept here and add nothing to the size of a call.
type endWatchers struct {
	// count is at least the size of byCall. While it is 0, the end of a call costs no lookup.
	count  atomic.Int64
	byCall sync.Map // from *call to func()
}

// WhenEnded implements contract.Caller.
func (c *call) WhenEnded(f func()) {
	watchers := &c.client.dealer.endWatchers
	watchers.notify(c)
	watchers.count.Add(1)
	watchers.byCall.Store(c, f)
	if !c.Open() {
		watchers.notify(c)
	}
}

// notify calls and removes the function of a call, if it has one.
func (w *endWatchers) notify(c *call) {
	if w.count.Load() == 0 {
		return
	}
	f, ok := w.byCall.LoadAndDelete(c)
	if ok {
		w.count.Add(-1)
		f.(func())()
	}
}
