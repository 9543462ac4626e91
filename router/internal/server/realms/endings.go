package realms

import (
	"sync"

	"github.com/wamp-operator/wamp-operator/internal/incidents"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// keptEndings is the least number of recent endings that are kept. The recorder asks for each within seconds.
const keptEndings = 4096

// endings has the callees here that have recently ended without stopping by themselves, by session.
type endings struct {
	mu            sync.Mutex
	newer, oldest map[wamp.ID]incidents.Ending
}

// noteEnding notes how a session ends. It must be called before the registrations of the session are removed.
func (h *handler) noteEnding(ending incidents.Ending) {
	if !h.dealer.Registered() {
		return
	}
	all := &h.set.endings
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.newer == nil || len(all.newer) == keptEndings {
		all.oldest = all.newer
		all.newer = map[wamp.ID]incidents.Ending{}
	}
	all.newer[h.session.ID] = ending
}

// forget drops the endings that were noted before its previous call.
func (all *endings) forget() {
	all.mu.Lock()
	defer all.mu.Unlock()
	all.oldest = all.newer
	all.newer = nil
}

// noteLeave is noteEnding for Leave.
func (h *handler) noteLeave() {
	switch {
	case h.session.EndedAbruptly():
		h.noteEnding(incidents.Crashed)
	case h.session.EndedByRouter():
		h.noteEnding("")
	}
}

// EndingOf returns how a callee here, whose registrations have just ended, has left.
func (r *Set) EndingOf(session wamp.ID) incidents.Ending {
	r.endings.mu.Lock()
	defer r.endings.mu.Unlock()
	for _, generation := range []map[wamp.ID]incidents.Ending{r.endings.newer, r.endings.oldest} {
		ending, known := generation[session]
		if known {
			return ending
		}
	}
	return incidents.Stopped
}
