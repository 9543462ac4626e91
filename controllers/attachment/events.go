package attachment

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
)

// gapWarningDelay is how long a procedure or service must lack a callee or an active instance before a Warning is written.
// Healthy rollouts have shorter gaps.
const gapWarningDelay = 5 * time.Second

// warnIfGapLasts emits the event for Available=False in written after gapWarningDelay, unless that condition's status has
// changed by then. The event has the latest reason, because a change of reason causes no event of its own.
func warnIfGapLasts(c client.Reader, recorder events.EventRecorder, object client.Object, written []metav1.Condition) {
	began := meta.FindStatusCondition(written, v1alpha1.ConditionAvailable).LastTransitionTime
	latest := object.DeepCopyObject().(client.Object)
	time.AfterFunc(gapWarningDelay, func() {
		if c.Get(context.Background(), client.ObjectKeyFromObject(latest), latest) != nil {
			return // the cache fails only for a deleted object
		}
		var stored []metav1.Condition
		switch o := latest.(type) {
		case *v1alpha1.WampProcedure:
			stored = o.Status.Conditions
		case *v1alpha1.WampService:
			stored = o.Status.Conditions
		}
		available := meta.FindStatusCondition(stored, v1alpha1.ConditionAvailable)
		if available != nil && available.Status == metav1.ConditionFalse && available.LastTransitionTime.Equal(&began) {
			wasAvailable := []metav1.Condition{{Type: v1alpha1.ConditionAvailable, Status: metav1.ConditionTrue}}
			conditions.EmitChanges(recorder, latest, wasAvailable, []metav1.Condition{*available})
		}
	})
}
