package report

import (
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// Forget drops expired records: history entries, earlier versions of roles, and the names of formerly registered procedures.
// It must be called about once a minute.
func (r *Recorder) Forget() {
	now := time.Now()
	r.AccessHistory.forget(now)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.log.Expire(now) {
		r.logVersion++ // makes logIncidents forget the expired incidents
	}
}

// forget drops the role versions that were replaced more than roleRetention ago, and the procedures that were neither registered
// nor called for procedureRetention.
func (h *AccessHistory) forget(now time.Time) {
	for key := range h.Realms.Node.DeclaredKeys {
		h.refreshIfKnown(key, now)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	expired := func(_ registry.ProcedureKey, last *time.Time) bool { return now.Sub(*last) > procedureRetention }
	maps.DeleteFunc(h.newer, expired)
	maps.DeleteFunc(h.older, expired)
	maps.DeleteFunc(h.roles, func(_ roleKey, versions []earlierRole) bool {
		return !slices.ContainsFunc(versions, func(r earlierRole) bool { return now.Sub(r.replaced) <= roleRetention })
	})
}

// refreshIfKnown reports whether h remembers that a procedure has been registered. If so, it sets the procedure's time of last use to
// now.
func (h *AccessHistory) refreshIfKnown(key registry.ProcedureKey, now time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, generation := range []map[registry.ProcedureKey]*time.Time{h.newer, h.older} {
		if last := generation[key]; last != nil {
			// Assigning to the map would replace its key, and so retain the caller's strings.
			*last = now
			return true
		}
	}
	return false
}
