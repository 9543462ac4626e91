package ui

import (
	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

func serviceAwaitsLease(s *v1alpha1.RouterServiceState) bool {
	return view.AwaitsLease(s.Invoke, s.Lease, s.Term)
}

func procedureAwaitsLease(p *v1alpha1.RouterProcedureState) bool {
	return len(p.Callees) > 0 && view.AwaitsLease(p.Invoke, p.Lease, p.Term)
}

// leaseNotices returns the notices about the services, and the procedures outside of services, whose calls wait for a lease.
func (h *hub) leaseNotices() []view.Problem {
	var waiting []view.Subject
	for id, state := range h.liveServices() {
		if serviceAwaitsLease(&state) {
			waiting = append(waiting, view.Subject{Realm: state.Realm, Service: id})
		}
	}
	for key := range h.declared {
		if state := h.registered[key]; state.Service == "" && procedureAwaitsLease(&state) {
			waiting = append(waiting, view.Subject{Realm: key.Realm, URI: key.URI, Match: key.Match})
		}
	}
	return view.LeaseNotices(waiting)
}
