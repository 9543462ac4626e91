package render

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/phrase"
)

// NewServiceExplanation builds the checklist that the "explain" command prints for a WampService. clusterErr is the error
// from reading its WampCluster, or nil.
func NewServiceExplanation(service *v1alpha1.WampService, c *routers.Cluster, clusterErr error) *Explanation {
	conditions := service.Status.Conditions
	e := &Explanation{
		Kind:      v1alpha1.KindWampService,
		Namespace: service.Namespace,
		Name:      service.Name,
		Realm:     service.Spec.Realm,
		Ready:     isReady(conditions, service.Generation),
	}
	var uris []string
	for _, entry := range service.Spec.Procedures {
		uris = append(uris, entry.URI)
	}
	e.URI = phrase.AtMost(uris, 3)
	// Reuse the checks for a WampProcedure. Of spec and status, they read only the realm and the conditions.
	declaration := &v1alpha1.WampProcedure{
		ObjectMeta: service.ObjectMeta,
		Spec:       v1alpha1.WampProcedureSpec{Realm: service.Spec.Realm},
		Status:     v1alpha1.WampProcedureStatus{Conditions: conditions},
	}
	if !e.addDeclarationSteps(declaration, c, clusterErr) {
		return e
	}
	if accepted(declaration) {
		e.Calls = callSettings(c, service.Spec.Realm, uris)
	}
	if e.addScaledToZeroStep(conditions) {
		return e
	}
	e.addConditionStep("its procedures have a callee", conditions, v1alpha1.ConditionAvailable, service.Generation)
	if last := &e.Steps[len(e.Steps)-1]; last.Result == "yes" {
		status := &service.Status
		last.Message = fmt.Sprintf("%s, %s, %s, active: %s.",
			phrase.Count(status.Procedures, "procedure"), phrase.Count(status.Instances, "instance"), service.Spec.Invoke, status.ActiveInstance)
		e.addConditionStep("it has its standbys", conditions, v1alpha1.ConditionRedundant, service.Generation)
	}
	return e
}
