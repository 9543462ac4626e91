package admin

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// watchers is the set of open streams of one HTTP endpoint. Each stream keeps a set of the changes since its last line, so a
// slow client costs only the memory of that set.
type watchers struct {
	count atomic.Int32
	mu    sync.Mutex
	all   map[*watcher]struct{}
}

type watcher struct {
	wake   chan struct{}                // signals a change; has capacity 1
	wanted func(view.ProcedureKey) bool // selects procedures; nil selects none

	mu            sync.Mutex
	routerChanged bool
	// procedures maps each changed procedure to the time of its first unreported change.
	procedures map[view.ProcedureKey]time.Time
	services   map[ServiceKey]serviceChange
}

func (w *watchers) add(wanted func(view.ProcedureKey) bool) *watcher {
	added := &watcher{wake: make(chan struct{}, 1), wanted: wanted, procedures: map[view.ProcedureKey]time.Time{}}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.all == nil {
		w.all = map[*watcher]struct{}{}
	}
	w.all[added] = struct{}{}
	w.count.Add(1)
	return added
}

func (w *watchers) remove(old *watcher) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.all, old)
	w.count.Add(-1)
}

func (w *watchers) changed(services Source, key view.ProcedureKey) {
	if w.count.Load() == 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for one := range w.all {
		if one.noteService(services, key) {
			one.recordChange(view.ProcedureKey{})
		} else {
			one.recordChange(key)
		}
	}
}

func (w *watcher) recordChange(key view.ProcedureKey) {
	isProcedure := key.URI != "" || key.Match == v1alpha1.MatchPrefix
	wanted := isProcedure && w.wanted != nil && w.wanted(key)
	w.mu.Lock()
	w.routerChanged = true // a change of any procedure changes the router's ListHash
	if _, noted := w.procedures[key]; wanted && !noted {
		w.procedures[key] = time.Now()
	}
	w.mu.Unlock()
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// take returns and clears the unreported changes. replica is true if the router's own state may have changed.
func (w *watcher) take() (replica bool, procedures map[view.ProcedureKey]time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	replica, procedures = w.routerChanged, w.procedures
	w.routerChanged = false
	w.procedures = map[view.ProcedureKey]time.Time{}
	return replica, procedures
}
