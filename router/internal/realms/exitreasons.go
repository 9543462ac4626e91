package realms

import (
	"sync"

	"github.com/wamp-operator/wamp-operator/internal/view/incidents"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxExitReasons is the size limit of each map in calleeExitReasons, which records how the sessions of callees have ended.
// It can be small, because report.Recorder looks up each entry within seconds.
const maxExitReasons = 4096

// calleeExitReasons maps the session IDs of this router's recently ended callees to the way they ended. It holds only callees that
// crashed or that the router ended, not callees that said GOODBYE.
type calleeExitReasons struct {
	mu           sync.Mutex
	newer, older map[wamp.ID]incidents.ExitKind
}

// recordExitReason records how a callee's session ends, for Set.ExitReasonOf. An empty ending means that the router ends the session.
// It must be called before the session's registrations are removed.
func (h *handler) recordExitReason(ending incidents.ExitKind) {
	if !h.dealer.Registered() {
		return
	}
	all := &h.set.exitReasons
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.newer == nil || len(all.newer) == maxExitReasons {
		all.older = all.newer
		all.newer = map[wamp.ID]incidents.ExitKind{}
	}
	all.newer[h.session.ID] = ending
}

// forget drops the entries that were recorded before the previous call of forget.
func (all *calleeExitReasons) forget() {
	all.mu.Lock()
	defer all.mu.Unlock()
	all.older = all.newer
	all.newer = nil
}

// noteLeave records, for Set.ExitReasonOf, that the session has crashed or was ended by the router. It records nothing if the
// client said GOODBYE.
func (h *handler) noteLeave() {
	switch {
	case h.session.EndedBySilence():
		h.recordExitReason(incidents.Silent)
	case h.session.EndedAbruptly():
		h.recordExitReason(incidents.Crashed)
	case h.session.EndedByRouter():
		h.recordExitReason("")
	}
}

// ExitReasonOf returns how a callee that has just left this router ended: Crashed, Silent, Stopped, or "" if the router
// ended the session for another reason.
func (st *Set) ExitReasonOf(session wamp.ID) incidents.ExitKind {
	st.exitReasons.mu.Lock()
	defer st.exitReasons.mu.Unlock()
	for _, generation := range []map[wamp.ID]incidents.ExitKind{st.exitReasons.newer, st.exitReasons.older} {
		ending, known := generation[session]
		if known {
			return ending
		}
	}
	return incidents.Stopped
}
