package render

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestOnlyARefusedServiceNeedsAttention(t *testing.T) {
	notReady := condition(v1alpha1.ConditionReady, metav1.ConditionFalse, "NoCallee", "")
	refused := condition(v1alpha1.ConditionAccepted, metav1.ConditionFalse, "Conflicted", "Another service has the prefix.")
	for name, test := range map[string]struct {
		conditions []metav1.Condition
		finding    string
	}{
		"new":       {},
		"not ready": {conditions: append(good(v1alpha1.ConditionAccepted), notReady)},
		"undecided": {conditions: []metav1.Condition{condition(v1alpha1.ConditionAccepted, metav1.ConditionUnknown, "Pending", "")}},
		"refused":   {[]metav1.Condition{refused, notReady}, "WampService shop/orders is not accepted (Conflicted): Another service has the prefix."},
	} {
		c := healthy()
		c.Services = []v1alpha1.WampService{{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "orders", Generation: 1}}}
		c.Services[0].Status.Conditions = test.conditions
		status := NewStatus(c, now)
		if status.NeedsAttention != (test.finding != "") || strings.Join(status.Findings, "\n") != test.finding {
			t.Errorf("%s: NeedsAttention is %t, with the findings %q", name, status.NeedsAttention, status.Findings)
		}
	}
}
