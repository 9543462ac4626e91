package main

import (
	"fmt"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/permissions"
	"github.com/wamp-operator/wamp-operator/internal/rules/services"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/config"
)

// poolNotes returns notes about queue fairness and scale-to-zero settings that cannot work as configured. A note appears
// once per WampService, even if it applies to several of its procedures.
func poolNotes(docs *config.Documents) (notes []string) {
	index := services.NewIndex(docs.Services, docs.Procedures)
	attributes := map[string]map[string]bool{}
	for _, realm := range docs.Realms {
		attributes[realm.Spec.Realm] = permissions.GrantedAttributes(realm)
	}
	add := func(resource string, spec *v1alpha1.WampProcedureSpec, service *v1alpha1.WampService) {
		for _, note := range []string{coldStartNote(spec), fairnessNote(spec, attributes[spec.Realm]), shareNote(spec, service)} {
			if note != "" {
				notes = append(notes, resource+": "+note)
			}
		}
	}
	for _, p := range docs.Procedures {
		service, spec := index.Lookup(p.Spec.Realm, p.Spec.Match, p.Spec.URI)
		if service == nil {
			spec = p.Spec
		}
		add("WampProcedure "+p.Name, &spec, service)
	}
	for _, service := range docs.Services {
		for _, entry := range service.Spec.Procedures {
			_, spec := index.Lookup(service.Spec.Realm, entry.Match, entry.URI)
			add("WampService "+service.Name, &spec, service)
		}
	}
	slices.Sort(notes)
	return slices.Compact(notes)
}

// coldStartNote returns a note if spec.hold or spec.timeout would fail a call before an autoscaler has started the first
// callee, or "". Without scalesToZero, it checks only procedures with "standbys: 0" and a spec.hold above the default.
func coldStartNote(spec *v1alpha1.WampProcedureSpec) string {
	hold := spec.EffectiveHold()
	startsCold := view.NeedsNoCallee(spec) || view.WantedCallees(spec) == 1 && hold > v1alpha1.DefaultServiceHold
	switch {
	case !startsCold:
	case hold == 0:
		return "with scalesToZero and hold: 0s, calls fail at once while there is no callee: set a hold that is longer than a cold start"
	case spec.Timeout != nil && spec.Timeout.Duration < hold:
		return fmt.Sprintf("timeout (%v) includes hold (%v), so the call that wakes the pool can fail first: raise timeout, and that of the callers, above hold",
			spec.Timeout.Duration, hold)
	}
	return ""
}

// fairnessNote returns a note if queue.fairness names a session attribute that the realm does not declare, or "". declared
// is the set of the realm's attributes, or nil if its WampRealm was not loaded.
func fairnessNote(spec *v1alpha1.WampProcedureSpec, declared map[string]bool) string {
	if spec.Queue == nil || spec.Queue.Fairness == nil || declared == nil {
		return ""
	}
	name := spec.Queue.Fairness.Attribute
	if name == "" || declared[name] {
		return ""
	}
	return fmt.Sprintf("queue.fairness names the attribute %s, which no log-in of the realm %s declares, so all callers share one flow", name, spec.Realm)
}

// shareNote returns a note if queue.share is Time but has no effect, because neither queue.fairness nor the service's
// instanceConcurrency is set. Otherwise it returns "". service may be nil.
func shareNote(spec *v1alpha1.WampProcedureSpec, service *v1alpha1.WampService) string {
	proceduresTakeTurns := service != nil && service.Spec.InstanceConcurrency != nil
	if spec.Queue == nil || spec.Queue.Share != v1alpha1.ShareTime || spec.Queue.Fairness != nil || proceduresTakeTurns {
		return ""
	}
	return "queue.share has no effect without queue.fairness or instanceConcurrency"
}
