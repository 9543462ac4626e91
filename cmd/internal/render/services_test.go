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
		"a new service without conditions":      {},
		"an accepted service that is not ready": {conditions: append(good(v1alpha1.ConditionAccepted), notReady)},
		"a service whose acceptance is pending": {conditions: []metav1.Condition{condition(v1alpha1.ConditionAccepted, metav1.ConditionUnknown, "Pending", "")}},
		"a refused service":                     {[]metav1.Condition{refused, notReady}, "WampService shop/orders is not accepted (Conflicted): Another service has the prefix."},
	} {
		c := healthy()
		c.Services = []v1alpha1.WampService{{Namespace: "shop", Name: "orders", Generation: 1}}
		c.Services[0].Status.Conditions = test.conditions
		status := NewStatus(c, now)
		if status.NeedsAttention != (test.finding != "") || strings.Join(status.Findings, "\n") != test.finding {
			t.Errorf("%s: NeedsAttention is %t, with the findings %q; want the finding %q", name, status.NeedsAttention, status.Findings, test.finding)
		}
	}
}

func TestRefusedServiceOfAnotherNamespacePassesTheCheck(t *testing.T) {
	c := healthy()
	c.Services = []v1alpha1.WampService{{Namespace: "tenant", Name: "orders", Generation: 1}}
	c.Services[0].Status.Conditions = []metav1.Condition{condition(v1alpha1.ConditionAccepted, metav1.ConditionFalse, "Conflicted", "")}
	status := NewStatus(c, now)
	if status.NeedsAttention || len(status.Notices) != 1 {
		t.Fatalf("NeedsAttention is %t, with the notices %+v; want false and one notice", status.NeedsAttention, status.Notices)
	}
	if title := status.Notices[0].Title(); !strings.Contains(title, "tenant/orders") || !strings.Contains(title, "not accepted") {
		t.Errorf("the notice has the title %q, want it to say that tenant/orders is not accepted", title)
	}
}
