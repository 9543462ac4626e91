package admin

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// ServiceKey identifies a WampService. ID is its WampService.ID.
type ServiceKey struct{ Realm, ID string }

// serviceChange is a change of a WampService's state that has not yet been sent to a client of /v1/state.
type serviceChange struct {
	since time.Time
	// electionChanged is true if the election of the service's active instance has changed, so that its procedures may have a new
	// active callee.
	electionChanged bool
}

// allServices returns the states of the services that have instances.
func (s *Server) allServices() []v1alpha1.RouterServiceState {
	source := s.cfg.Source
	return slices.DeleteFunc(source.Services(source.ServiceKeys()), func(state v1alpha1.RouterServiceState) bool { return len(state.Instances) == 0 })
}

// changedServices returns the states of the services that have changed. If a service may have elected another active
// instance, its procedures are added to the given map of changed procedures.
func (s *Server) changedServices(changes *watcher, procedures map[view.ProcedureKey]time.Time) []v1alpha1.RouterServiceState {
	changed := changes.takeServices()
	if len(changed) == 0 {
		return nil
	}
	var keys []ServiceKey
	for key, change := range changed {
		keys = append(keys, key)
		if !change.electionChanged {
			continue
		}
		for _, follower := range s.cfg.Source.Followers(key) {
			if _, noted := procedures[follower]; !noted && changes.wanted(follower) {
				procedures[follower] = change.since
			}
		}
	}
	states := s.cfg.Source.Services(keys)
	for i, key := range keys {
		states[i].ChangedAgo = time.Since(changed[key].since).Microseconds()
	}
	return states
}

// noteService records a change of the WampService that key belongs to. It reports whether key identifies the election of the
// service's active instance, rather than one of its procedures.
func (w *watcher) noteService(source Source, key view.ProcedureKey) (isElection bool) {
	if w.wanted == nil || key.URI == "" {
		return false
	}
	service, isElection := source.ServiceOf(key)
	if service == (ServiceKey{}) {
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	change, noted := w.services[service]
	if !noted {
		change.since = time.Now()
	}
	change.electionChanged = change.electionChanged || isElection
	if w.services == nil {
		w.services = map[ServiceKey]serviceChange{}
	}
	w.services[service] = change
	return isElection
}

func (w *watcher) takeServices() map[ServiceKey]serviceChange {
	w.mu.Lock()
	defer w.mu.Unlock()
	changed := w.services
	w.services = nil
	return changed
}
