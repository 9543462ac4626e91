package dealer

import (
	"sync"
	"sync/atomic"
)

// endWatchers holds the callbacks to run when a call ends; see call.WhenEnded. Few calls have a callback, so a shared map is
// cheaper than a field in each call.
type endWatchers struct {
	// count is at least the size of byCall. While it is 0, the end of a call costs no lookup.
	count  atomic.Int64
	byCall sync.Map // from *call to func()
}

// WhenEnded registers f to run when the call ends. It implements calls.Caller.
func (c *call) WhenEnded(f func()) {
	watchers := &c.client.dealer.endWatchers
	watchers.notify(c)
	watchers.count.Add(1)
	watchers.byCall.Store(c, f)
	if !c.Open() {
		watchers.notify(c)
	}
}

// notify removes and runs the WhenEnded callback of c, if there is one.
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
