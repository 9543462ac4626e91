package render

import (
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// isScaledToZero reports whether the Available condition says that a procedure or service has no callee and needs none.
func isScaledToZero(conditions []metav1.Condition) bool {
	available := meta.FindStatusCondition(conditions, v1alpha1.ConditionAvailable)
	return available != nil && available.Reason == view.ScaledToZero
}

// addScaledToZeroStep adds the final check "it needs no callee" if the conditions say that the callees are scaled to zero.
// It reports whether it added the check.
func (e *Explanation) addScaledToZeroStep(conditions []metav1.Condition) bool {
	if !isScaledToZero(conditions) {
		return false
	}
	e.add("it needs no callee", "yes", meta.FindStatusCondition(conditions, v1alpha1.ConditionAvailable).Message)
	return true
}
