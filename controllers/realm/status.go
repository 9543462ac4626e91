package realm

import (
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/attachment"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

// ReasonReady is the reason of the Ready condition when it is True.
const ReasonReady = "Ready"

// status computes the status of a WampRealm from facts. It has no side effects.
func status(realm *v1alpha1.WampRealm, facts attachment.Facts, now time.Time) v1alpha1.WampRealmStatus {
	programmed := facts.Programmed()
	if facts.Reachability == routerstate.Unknown && facts.Accepted.IsTrue() {
		// No router has reported yet, so keep the stored Programmed condition.
		have := meta.FindStatusCondition(realm.Status.Conditions, v1alpha1.ConditionProgrammed)
		if have != nil && have.ObservedGeneration == realm.Generation {
			programmed = conditions.State{Status: have.Status, Reason: have.Reason, Message: have.Message}
		}
	}
	resolved := facts.ResolvedRefs
	if !facts.Accepted.IsTrue() {
		resolved = conditions.Unknown(attachment.ReasonNotAccepted, "Secrets are checked when the realm is accepted: see the condition Accepted.")
	}
	ready := conditions.FirstNot(
		conditions.True(ReasonReady, "Clients can join the realm on every router."), facts.Accepted, programmed, resolved)
	return v1alpha1.WampRealmStatus{
		ObservedGeneration: realm.Generation,
		Conditions: conditions.Merge(realm.Status.Conditions, realm.Generation, now,
			conditions.Typed{Type: v1alpha1.ConditionAccepted, State: facts.Accepted},
			conditions.Typed{Type: v1alpha1.ConditionResolvedRefs, State: resolved},
			conditions.Typed{Type: v1alpha1.ConditionProgrammed, State: programmed},
			conditions.Typed{Type: v1alpha1.ConditionStalled, State: conditions.Stalled(facts.Stalled(), conditions.IfFalse(resolved))},
			conditions.Typed{Type: v1alpha1.ConditionReady, State: ready},
		),
	}
}
