package conditions

import (
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// ReferenceTimeout is how long a referenced object may be missing before Stalled becomes True. Tools apply objects in any
// order, and Flux fails a release as soon as it sees Stalled=True. The timeout is shorter than the five minutes that Flux
// and Helm wait, so that they report the cause if the object never appears.
const ReferenceTimeout = 2 * time.Minute

// ReasonWaitingForReference is the reason of Stalled=False while a referenced object has been missing for less than
// ReferenceTimeout.
//
// Uses:
//   - WampCluster Stalled: the certificate or cert-manager is missing. The condition stays `False` for two minutes, so that you
//     can apply the missing object.
//   - Resource Stalled: an object, setting or token issuer is missing. `Stalled` stays `False` for two minutes, in case you are
//     about to apply it.
const ReasonWaitingForReference = "WaitingForReference"

// referenceReasons are the reasons of Stalled that end when another object is created or changed. They are string literals,
// because importing their constants would be an import cycle.
var referenceReasons = []string{
	"ClusterNotFound", "NamespaceNotAllowed", "RealmNotDeclared",
	"SecretNotFound", "KeyNotFound", "HostNotAllowed", "RefNotPermitted",
	"CertificateMissing", "CertManagerMissing", "IssuerNotRead",
}

// AwaitReferences sets Stalled in next to False while its cause is a reference that has been missing for less than
// ReferenceTimeout. previous holds the stored conditions. It returns the remaining time, after which the status must be
// computed again, or 0.
//
// The wait is measured from a lastTransitionTime in the status, so it survives a restart of the operator.
func AwaitReferences(previous, next []metav1.Condition, now time.Time) time.Duration {
	stalled := meta.FindStatusCondition(next, v1alpha1.ConditionStalled)
	if stalled == nil || stalled.Status != metav1.ConditionTrue || !slices.Contains(referenceReasons, stalled.Reason) {
		return 0
	}
	stored := meta.FindStatusCondition(previous, v1alpha1.ConditionStalled)
	if stored != nil && stored.Status == metav1.ConditionTrue && stored.Reason == stalled.Reason {
		return 0
	}
	remaining := ReferenceTimeout - now.Sub(missingSince(next, stalled.Reason))
	if remaining <= 0 {
		return 0
	}
	stalled.Status = metav1.ConditionFalse
	stalled.Reason = ReasonWaitingForReference
	stalled.Message = fmt.Sprintf("Waiting up to %d minutes for another object. %s", int(ReferenceTimeout.Minutes()), stalled.Message)
	stalled.LastTransitionTime = metav1.NewTime(now.Truncate(time.Second))
	if stored != nil && stored.Status == metav1.ConditionFalse {
		stalled.LastTransitionTime = stored.LastTransitionTime
	}
	return remaining
}

// missingSince estimates when a referenced object went missing. It returns the latest lastTransitionTime among Ready and the
// conditions with the given reason. Ready alone is not enough, because it may have been False earlier for another reason.
func missingSince(list []metav1.Condition, reason string) time.Time {
	var since time.Time
	for _, c := range list {
		relevant := c.Type == v1alpha1.ConditionReady || (c.Reason == reason && c.Type != v1alpha1.ConditionStalled)
		if relevant && c.LastTransitionTime.After(since) {
			since = c.LastTransitionTime.Time
		}
	}
	return since
}
