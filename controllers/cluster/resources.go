package cluster

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
)

// Reasons of the condition ResourcesSufficient.
const (
	ReasonNoShortage     = "NoShortage"
	ReasonCPULimitTooLow = "CPULimitTooLow"
)

// resourcesSufficient reports whether the routers get the CPU time that their heartbeats need. It is no part of Ready:
// such routers serve, but under load the others may drop them.
func resourcesSufficient(o observation) conditions.State {
	for _, pod := range o.pods {
		state := o.view.Replicas[pod.name].State
		if state != nil && state.CPUShortage != "" {
			return conditions.False(ReasonCPULimitTooLow, fmt.Sprintf(
				"Router %s: %s Other routers may drop it as lost: raise or remove spec.pod.resources.limits.cpu.", pod.name, sentence(state.CPUShortage)))
		}
	}
	last, kept := o.last[v1alpha1.ConditionResourcesSufficient]
	if kept {
		return last
	}
	return conditions.True(ReasonNoShortage, "No router reports that its CPU limit delays its heartbeats.")
}
