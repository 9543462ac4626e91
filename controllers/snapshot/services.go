package snapshot

import (
	"cmp"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/internal/rules/services"
)

// ServiceKey returns the key of a WampService.
func ServiceKey(name types.NamespacedName) ObjectKey {
	return ObjectKey{Kind: v1alpha1.KindWampService, NamespacedName: name}
}

// decideConflicts refuses each service that conflicts with an older service or procedure, and each procedure that conflicts
// with an older service. candidates are the defaulted services that are otherwise acceptable. It updates the Accepted
// conditions in procedures, and returns the Accepted conditions of the refused services by UID.
func (c *compilation) decideConflicts(claims *services.ConflictChecker, candidates []*v1alpha1.WampService, procedures map[*v1alpha1.WampProcedure]conditions.State) map[types.UID]conditions.State {
	if len(candidates) == 0 {
		return nil
	}
	var objects []client.Object
	for _, service := range candidates {
		objects = append(objects, service)
	}
	for procedure, decision := range procedures {
		if decision.IsTrue() {
			objects = append(objects, procedure)
		}
	}
	slices.SortFunc(objects, comparePrecedence)
	refused := map[types.UID]conditions.State{}
	for _, object := range objects {
		switch object := object.(type) {
		case *v1alpha1.WampService:
			if found := claims.AddService(object); found != nil {
				refused[object.UID] = c.loseTo(found.Kind, found.With, found.Reason)
			}
		case *v1alpha1.WampProcedure:
			if found := claims.AddProcedure(object); found != nil {
				procedures[object] = c.loseTo(found.Kind, found.With, found.Reason)
			}
		}
	}
	return refused
}

// comparePrecedence orders objects by age, oldest first. Within the same second a WampService precedes a WampProcedure, so that
// one wrong WampProcedure in a manifest does not get the whole service refused.
func comparePrecedence(a, b client.Object) int {
	rank := func(object client.Object) int {
		if _, isService := object.(*v1alpha1.WampService); isService {
			return 0
		}
		return 1
	}
	return cmp.Or(a.GetCreationTimestamp().Compare(b.GetCreationTimestamp().Time), rank(a)-rank(b), compareName(a, b))
}

// recordParentServices fills in the service fields in the Entry of each accepted procedure that belongs to an accepted
// WampService.
func (s *Snapshot) recordParentServices() {
	for key, service := range s.parentServices {
		entry := s.Entries[key]
		if !entry.Accepted.IsTrue() || !s.Entries[ServiceKey(client.ObjectKeyFromObject(service))].Accepted.IsTrue() {
			continue
		}
		entry.Service = service.Name
		entry.ServiceInvoke = service.Spec.Invoke
		entry.ServiceScalesToZero = service.Spec.ScalesToZero
		entry.Accepted.Message += fmt.Sprintf(
			" The procedure belongs to WampService %s, which sets invoke: %s and failover.", service.Name, service.Spec.Invoke)
		s.Entries[key] = entry
	}
}
