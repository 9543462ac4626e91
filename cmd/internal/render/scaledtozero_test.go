package render

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

func TestScaledToZeroIsNoFinding(t *testing.T) {
	for reason, healthy := range map[string]bool{view.ScaledToZero: true, "NoCallee": false} {
		p := &v1alpha1.WampProcedure{}
		for _, kind := range []string{v1alpha1.ConditionAvailable, v1alpha1.ConditionRedundant} {
			p.Status.Conditions = append(p.Status.Conditions, metav1.Condition{Type: kind, Status: metav1.ConditionFalse, Reason: reason})
		}
		var e Explanation
		e.addCalleeSteps(p, &routers.Cluster{})
		notes := newProcedure(view.ProcedureKeyOf(p), view.Procedure{}, p).Notes
		onPage := unmetCondition(p, v1alpha1.ConditionRedundant)
		if (e.Steps[0].Result == "yes") != healthy || (len(notes) == 0) != healthy || (onPage == "") != healthy {
			t.Errorf("%s: explain has %v, procedures %q and the page %q; want all to show healthy = %t", reason, e.Steps, notes, onPage, healthy)
		}
	}
}
