package cluster

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/kubeapi"
)

// reasonObjectRefused is the reason of the event when the API server refuses an object that routers can run without, such as
// the PodMonitor.
//
// Uses:
//   - Event: Kubernetes refuses the PodDisruptionBudget, the PodMonitor or a NetworkPolicy in which you have listed no peers.
//     The routers run without it, and `Ready` repeats the warning.
const reasonObjectRefused = "ObjectRefused"

// refusedObject is an object without which routers can run, and which the API server has refused.
type refusedObject struct {
	warning string
	// retry is when the refused object is applied again. That happens sooner if the WampCluster's generation no longer
	// equals the one stored here.
	retry      time.Time
	generation int64
}

// applyOptional calls apply for an object without which routers can run. If the API server refuses the object, applyOptional
// records a warning instead of returning the error. The warning contains object, which is the kind and name, and
// consequence, which describes the effect on users.
func (r *Reconciler) applyOptional(s *scope, object, consequence string, apply func() error) error {
	last, refused := s.memory.refusedObjects[object]
	if refused && s.now.Before(last.retry) && last.generation == s.cluster.Generation {
		return nil
	}
	err := apply()
	if !kubeapi.Classify(err).IsDenial() {
		if err == nil {
			delete(s.memory.refusedObjects, object)
		}
		return err
	}
	warning := fmt.Sprintf("Kubernetes refuses %s, so %s: %s", object, consequence, conditions.Sentence(err.Error()))
	s.memory.refusedObjects[object] = refusedObject{warning: warning, retry: s.now.Add(r.Resync), generation: s.cluster.Generation}
	if !refused {
		event := conditions.Event{Type: corev1.EventTypeWarning, Reason: reasonObjectRefused, Action: "Apply", Note: warning}
		s.events = append(s.events, pendingEvent{Event: event})
	}
	return nil
}

// refusedObjects returns the status text with a warning for each optional object, such as the PodMonitor, that the API
// server has refused, or "".
func refusedObjects(s *scope) string {
	var warnings []string
	for _, object := range slices.Sorted(maps.Keys(s.memory.refusedObjects)) {
		warnings = append(warnings, "Warning: "+s.memory.refusedObjects[object].warning)
	}
	return strings.Join(warnings, " ")
}
