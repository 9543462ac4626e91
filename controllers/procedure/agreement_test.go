package procedure

import (
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/servicestates"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// problemsOf maps each reason of a false condition to the problems that the web UI and the commands may show for it.
var problemsOf = map[string][]view.Reason{
	ReasonNoCallee:           {view.NoCallee},
	ReasonCalleesUnreachable: {view.NoUsableCallee},
	ReasonCalleesDrained:     {view.NoUsableCallee},
	ReasonProceduresMissing:  {view.ProceduresMissing},
	// If all callees are ejected, routers still call them. The problem NoUsableCallee therefore leaves Available true.
	ReasonStandbyMissing: {view.StandbyMissing, view.CalleesFailing, view.NoUsableCallee},
}

func TestConditionsAgreeWithTheView(t *testing.T) {
	servicestates.Each(t, func(c *servicestates.Case) {
		service := view.MergeAllServices(c.States)[c.Service.ID()]
		o := observed(c.Service.Spec.Invoke, 0, func(o *observation) {
			o.procedure = asProcedure(c.Service)
			o.service = &service
			o.live = service.Procedure
		})
		got, _ := serviceStatus(o, &v1alpha1.WampServiceStatus{}, now)
		spec := &c.Service.Spec
		isReady := meta.IsStatusConditionTrue(got.Conditions, v1alpha1.ConditionReady)
		if len(c.Roles) == 0 && (isReady != spec.ScalesToZero || isReady && len(c.Problems) > 0) {
			t.Errorf("Ready is %t without instances, with scalesToZero: %t", isReady, spec.ScalesToZero)
		}
		// A service that is scaled to zero is not Available, but the view shows no problem for it.
		scaledToZero := len(c.Roles) == 0 && (spec.ScalesToZero || *spec.Standbys == 0)
		for _, kind := range []string{v1alpha1.ConditionAvailable, v1alpha1.ConditionRedundant} {
			condition := meta.FindStatusCondition(got.Conditions, kind)
			if condition.Status != metav1.ConditionTrue && !scaledToZero && !c.Has(problemsOf[condition.Reason]...) {
				t.Errorf("condition %s has the reason %s, but the view has no matching problem", kind, condition.Reason)
			}
		}
		if meta.IsStatusConditionTrue(got.Conditions, v1alpha1.ConditionAvailable) && c.Has(view.NoCallee, view.ProceduresMissing) {
			t.Error("Available is true, although the view reports missing callees or procedures")
		}
		if meta.IsStatusConditionTrue(got.Conditions, v1alpha1.ConditionRedundant) && c.Has(view.NoCallee, view.NoUsableCallee, view.StandbyMissing) {
			t.Error("Redundant is true, although the view reports a missing callee or standby")
		}
		standbys := slices.DeleteFunc(slices.Clone(c.Roles), func(role string) bool { return role != view.RoleStandby })
		if c.Truth.Active != 0 && (int(got.Standbys) != len(standbys) || got.ActiveInstance != c.ActiveName()) {
			t.Errorf("the status has %d standbys, and %s is active; want %d and %s", got.Standbys, got.ActiveInstance, len(standbys), c.ActiveName())
		}
	})
}
