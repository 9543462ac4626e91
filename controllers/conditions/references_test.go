package conditions

import (
	"reflect"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// unresolved returns the conditions of an object whose references fail with the given reason, and the delay from AwaitReferences.
func unresolved(previous []metav1.Condition, reason string, now time.Time) ([]metav1.Condition, time.Duration) {
	cause := False(reason, "Create the Secret.")
	next := Merge(previous, 1, now,
		Typed{v1alpha1.ConditionResolvedRefs, cause},
		Typed{v1alpha1.ConditionStalled, Stalled(&cause)},
		Typed{v1alpha1.ConditionReady, cause})
	return next, AwaitReferences(previous, next, now)
}

func TestMissingReferenceStallsAfterTheTimeout(t *testing.T) {
	start := time.Unix(1_700_000_000, 0)
	notReadyForLong := Merge(nil, 1, start.Add(-time.Hour),
		Typed{v1alpha1.ConditionResolvedRefs, True("Resolved", "")},
		Typed{v1alpha1.ConditionStalled, Stalled()},
		Typed{v1alpha1.ConditionReady, False("NoCallee", "")})
	for name, previous := range map[string][]metav1.Condition{"new object": nil, "not ready for an hour": notReadyForLong} {
		first, wait := unresolved(previous, "SecretNotFound", start)
		if !meta.IsStatusConditionFalse(first, v1alpha1.ConditionStalled) || wait != ReferenceTimeout {
			t.Errorf("%s: at first: wait = %v, conditions = %+v; want the full timeout and not stalled", name, wait, first)
		}
		second, wait := unresolved(first, "SecretNotFound", start.Add(time.Minute))
		if !reflect.DeepEqual(first, second) || wait != ReferenceTimeout-time.Minute {
			t.Errorf("%s: after a minute: wait = %v, conditions = %+v; want the rest of the timeout and unchanged conditions", name, wait, second)
		}
		third, wait := unresolved(second, "SecretNotFound", start.Add(ReferenceTimeout))
		if !meta.IsStatusConditionTrue(third, v1alpha1.ConditionStalled) || wait != 0 {
			t.Errorf("%s: after the timeout: wait = %v, conditions = %+v; want 0 and stalled", name, wait, third)
		}
	}
}

func TestInvalidValueStallsAtOnce(t *testing.T) {
	next, wait := unresolved(nil, "ValueUnusable", time.Unix(1_700_000_000, 0))
	if !meta.IsStatusConditionTrue(next, v1alpha1.ConditionStalled) || wait != 0 {
		t.Errorf("wait = %v, conditions = %+v; want 0 and stalled", wait, next)
	}
}

func TestLateIssuerIsAwaited(t *testing.T) {
	next, wait := unresolved(nil, "IssuerNotRead", time.Unix(1_700_000_000, 0))
	if !meta.IsStatusConditionFalse(next, v1alpha1.ConditionStalled) || wait != ReferenceTimeout {
		t.Errorf("wait = %v, conditions = %+v; want the full timeout and not stalled", wait, next)
	}
}
