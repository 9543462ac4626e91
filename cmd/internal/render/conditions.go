package render

import (
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// Condition is a status condition that indicates a problem, such as Ready=False or Stalled=True.
type Condition struct {
	Type    string    `json:"type"`
	Status  string    `json:"status"`
	Reason  string    `json:"reason"`
	Since   time.Time `json:"since"`
	Message string    `json:"message"`
}

// conditionOrder lists the condition types in the order in which a user should fix them: later conditions depend on earlier
// ones.
var conditionOrder = []string{
	v1alpha1.ConditionStalled, v1alpha1.ConditionAccepted, v1alpha1.ConditionResolvedRefs, v1alpha1.ConditionAvailable,
	v1alpha1.ConditionConsistent, v1alpha1.ConditionProgrammed, v1alpha1.ConditionProgressing, v1alpha1.ConditionRedundant,
	v1alpha1.ConditionResourcesSufficient, v1alpha1.ConditionReady,
}

// unhealthyConditions returns the conditions that indicate a problem, sorted by conditionOrder. It omits a condition that
// repeats the message of an earlier one, as Ready does.
func unhealthyConditions(all []metav1.Condition) []Condition {
	var out []Condition
	seen := map[string]bool{}
	for _, kind := range conditionOrder {
		c := meta.FindStatusCondition(all, kind)
		if c == nil || c.Status == healthyStatus(kind) || seen[c.Message] {
			continue
		}
		seen[c.Message] = true
		out = append(out, Condition{Type: c.Type, Status: string(c.Status), Reason: c.Reason, Since: c.LastTransitionTime.Time, Message: c.Message})
	}
	return out
}

// healthyStatus returns the status that a condition of this type has on a healthy resource.
func healthyStatus(kind string) metav1.ConditionStatus {
	if kind == v1alpha1.ConditionStalled || kind == v1alpha1.ConditionProgressing {
		return metav1.ConditionFalse
	}
	return metav1.ConditionTrue
}

// isReady reports whether the Ready condition is True and was observed at the given generation.
func isReady(all []metav1.Condition, generation int64) bool {
	c := meta.FindStatusCondition(all, v1alpha1.ConditionReady)
	return c != nil && c.Status == metav1.ConditionTrue && c.ObservedGeneration == generation
}

// format returns a line with the condition's type, status, reason and age, followed by its indented message.
func (c *Condition) format(now time.Time) string {
	head := c.Type + "=" + c.Status + " (" + c.Reason + ")"
	if since := ago(now, c.Since); since != "" {
		head += " for " + since
	}
	return head + "\n" + wrapped("  ", strings.TrimSpace(c.Message))
}
