package render

import (
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// isScaledToZero reports whether the operator has found that a declaration has no callee and needs none.
func isScaledToZero(conditions []metav1.Condition) bool {
	available := meta.FindStatusCondition(conditions, v1alpha1.ConditionAvailable)
	return available != nil && available.Reason == view.ScaledToZero
}

// scaledToZero adds the last step for such a declaration, and reports whether it is one.
func (e *Explanation) scaledToZero(conditions []metav1.Condition) bool {
	if !isScaledToZero(conditions) {
		return false
	}
	e.add("it needs no callee", "yes", meta.FindStatusCondition(conditions, v1alpha1.ConditionAvailable).Message)
	return true
}
