package calleepods

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/attachment"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
)

// ReasonGateClosed is the reason of an event about a pod whose containers are ready while its readiness gate stays closed.
//
// Uses:
//   - Event: the readiness gate of a pod stays closed.
const ReasonGateClosed = "ReadinessGateClosed"

// repeatAfter is the interval at which an unchanged event is recorded again, because the API server deletes events after an
// hour.
const repeatAfter = 30 * time.Minute

// ClosedGateReporter records a Warning event for each pod whose readiness gate stays closed. The Reconciler cannot do that, because
// it sees only pods that have registered a declared procedure. Once per Interval, ClosedGateReporter lists the pods of each
// namespace that contains one of the operator's custom resources.
type ClosedGateReporter struct {
	Pods     *Reconciler
	Interval time.Duration

	reported map[types.UID]gateEvent
}

// gateEvent is the note and time of the last ReadinessGateClosed event for a pod.
type gateEvent struct {
	note string
	at   time.Time
}

// Start implements manager.Runnable.
func (g *ClosedGateReporter) Start(ctx context.Context) error {
	ticker := time.NewTicker(g.Interval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		err := g.scan(ctx)
		if err != nil && ctx.Err() == nil {
			ctrl.Log.Error(err, "looking for closed readiness gates")
		}
	}
}

func (g *ClosedGateReporter) scan(ctx context.Context) error {
	notes, err := g.unregisteredNotes(ctx)
	if err != nil {
		return err
	}
	reported := map[types.UID]gateEvent{}
	for namespace, unregistered := range notes {
		pods, err := g.runningPods(ctx, namespace)
		if err != nil && ctx.Err() == nil {
			ctrl.Log.Error(err, "looking for closed readiness gates", "namespace", namespace)
		}
		for i := range pods {
			object := &pods[i]
			if g.staysClosed(object) {
				reported[object.UID] = g.report(object, unregistered)
			}
		}
	}
	g.reported = reported
	return nil
}

// runningPods returns the running pods of a namespace, or none if it belongs to another operator.
func (g *ClosedGateReporter) runningPods(ctx context.Context, namespace string) ([]corev1.Pod, error) {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	owner, err := g.Pods.Resolver.Namespaces.Owner(ctx, namespace)
	if err != nil || owner != "" {
		return nil, err
	}
	var list corev1.PodList
	// With resource version 0 the API server answers from its cache.
	fromCache := &client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: "0"}}
	err = g.Pods.Live.List(ctx, &list, fromCache, client.InNamespace(namespace), client.MatchingFields{"status.phase": string(corev1.PodRunning)})
	return list.Items, err
}

// staysClosed reports whether a pod's containers have been ready for half of g.Interval while its readiness gate is not
// True.
func (g *ClosedGateReporter) staysClosed(object *corev1.Pod) bool {
	if !optedIn(object) || gateOf(object).Status == corev1.ConditionTrue || object.DeletionTimestamp != nil {
		return false
	}
	return slices.ContainsFunc(object.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.ContainersReady && c.Status == corev1.ConditionTrue && g.Pods.Now().Sub(c.LastTransitionTime.Time) >= g.Interval/2
	})
}

// report records a ReadinessGateClosed event for a pod, unless a recent event has the same note. The note is the message of
// the readiness gate's condition, or the text unregistered if there is no message. report returns the pod's latest event.
func (g *ClosedGateReporter) report(object *corev1.Pod, unregistered string) gateEvent {
	next := gateEvent{note: gateOf(object).Message, at: g.Pods.Now()}
	if next.note == "" {
		next.note = unregistered
	}
	last := g.reported[object.UID]
	if last.note == next.note && next.at.Sub(last.at) < repeatAfter {
		return last
	}
	conditions.Emit(g.Pods.Events, object, nil, conditions.Event{
		Type: corev1.EventTypeWarning, Reason: ReasonGateClosed, Action: "Wait",
		Note: fmt.Sprintf("The readiness gate %s stays closed. %s", ReadinessGate, next.note),
	})
	return next
}

// unregisteredNotes maps each namespace that contains one of the operator's custom resources to an event note. The note is
// for pods in that namespace that have registered no declared procedure.
func (g *ClosedGateReporter) unregisteredNotes(ctx context.Context) (map[string]string, error) {
	var clusters v1alpha1.WampClusterList
	var realms v1alpha1.WampRealmList
	var procedures v1alpha1.WampProcedureList
	for _, list := range []client.ObjectList{&clusters, &realms, &procedures} {
		err := g.Pods.Client.List(ctx, list, client.UnsafeDisableDeepCopy)
		if err != nil {
			return nil, fmt.Errorf("listing %T: %w", list, err)
		}
	}
	services, err := attachment.Services(ctx, g.Pods.Resolver.Client)
	if err != nil {
		return nil, err
	}

	const undeclared = "This namespace has no WampService or WampProcedure: create one that declares the pod's procedures."
	const unregistered = "The pod has registered no procedure that a WampService or WampProcedure of this namespace declares: " +
		"check the pod's log, and that the WampService exists and has the pod's realm and procedures."
	notes := map[string]string{}
	for i := range clusters.Items {
		notes[clusters.Items[i].Namespace] = undeclared
	}
	for i := range realms.Items {
		notes[realms.Items[i].Namespace] = undeclared
	}
	// If several WampProcedures or WampServices of a namespace are not accepted, always name the same one, so that the text
	// of the pods' Kubernetes events does not change between runs.
	refusals := map[string]string{}
	declare := func(kind string, object *metav1.ObjectMeta, status []metav1.Condition) {
		notes[object.Namespace] = unregistered
		accepted := meta.FindStatusCondition(status, v1alpha1.ConditionAccepted)
		if accepted != nil && accepted.Status == metav1.ConditionFalse {
			refusal := fmt.Sprintf(" %s %s is not accepted: %s", kind, object.Name, accepted.Message)
			refusals[object.Namespace] = max(refusals[object.Namespace], refusal)
		}
	}
	for i := range procedures.Items {
		declare(v1alpha1.KindWampProcedure, &procedures.Items[i].ObjectMeta, procedures.Items[i].Status.Conditions)
	}
	for i := range services {
		declare(v1alpha1.KindWampService, &services[i].ObjectMeta, services[i].Status.Conditions)
	}
	for namespace, refusal := range refusals {
		notes[namespace] += refusal
	}
	return notes, nil
}
