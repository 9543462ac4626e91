package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/internal/placement"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/controllers/ssa"
)

// Reasons of the condition Redundant.
const (
	reasonSpread            = "Spread"
	reasonNoMajorityNeeded  = "NoMajorityNeeded"
	reasonTooFewRouters     = "TooFewRouters"
	reasonNotScheduled      = "NotScheduled"
	reasonMajorityOnOneNode = "MajorityOnOneNode"
	reasonMajorityInOneZone = "MajorityInOneZone"
)

// reasonMovingRouter is the reason of the event about a repair of the placement.
const reasonMovingRouter = "MovingRouter"

// assessPlacement decides the condition Redundant, and finds the risk that repairPlacement acts on.
func (r *Reconciler) assessPlacement(ctx context.Context, s *scope) error {
	replicas := int(resource.Replicas(s.cluster))
	switch {
	case s.cluster.Spec.PartitionPolicy != v1alpha1.PartitionMajority:
		s.redundant = new(conditions.True(reasonNoMajorityNeeded, "With partitionPolicy Available, routers serve without a majority."))
		return nil
	case replicas == 0:
		s.redundant = new(conditions.True(ReasonScaledToZero, "spec.replicas is 0."))
		return nil
	case placement.Tolerated(replicas) == 0:
		s.redundant = new(conditions.False(reasonTooFewRouters, "The loss of any router would take the majority: set spec.replicas to 3 or more."))
		return nil
	case !r.nodes.Checked():
		return nil
	}
	nodes, err := r.nodes.ByName(ctx)
	if err != nil {
		return err
	}
	var placed []*corev1.Pod
	for i := range s.pods {
		pod := &s.pods[i]
		if pod.Spec.NodeName != "" && pod.DeletionTimestamp.IsZero() && !surplus(s, pod, int32(replicas)) {
			placed = append(placed, pod)
		}
	}
	s.risk = placement.Assess(replicas, placed, nodes)
	switch {
	case s.risk != nil && s.risk.Move == nil:
		s.reportRisk(s.risk.Obstacle)
	case s.risk != nil && (s.cluster.Spec.Paused || s.cluster.Spec.PlacementRepair == v1alpha1.PlacementRepairNone):
		s.reportRisk(fmt.Sprintf("Another %s is free, but spec.placementRepair or spec.paused keeps the operator from moving a router: delete pod %s.",
			s.risk.Level, s.risk.Move.Name))
		s.risk.Move = nil
	case s.risk != nil:
		s.reportRisk(fmt.Sprintf("The operator replaces %s when all routers are ready.", s.risk.Move.Name))
	case len(placed) < replicas:
		s.redundant = new(conditions.Unknown(reasonNotScheduled, fmt.Sprintf(
			"%d of %d routers have a node: see the condition Progressing.", len(placed), replicas)))
	default:
		s.redundant = new(conditions.True(reasonSpread, "No node or zone has so many routers that its loss would take the majority."))
	}
	return nil
}

// reportRisk sets the condition Redundant for s.risk, with a sentence on what happens next.
func (s *scope) reportRisk(next string) {
	reason := reasonMajorityOnOneNode
	if s.risk.Level == placement.LevelZone {
		reason = reasonMajorityInOneZone
	}
	s.redundant = new(conditions.False(reason, s.risk.String()+" "+next))
}

// redundant returns the condition Redundant. It stays as it is after a pass that did not assess the placement.
func redundant(s *scope) conditions.State {
	if s.redundant != nil {
		return *s.redundant
	}
	last := meta.FindStatusCondition(s.cluster.Status.Conditions, v1alpha1.ConditionRedundant)
	if last != nil {
		return conditions.State{Status: last.Status, Reason: last.Reason, Message: last.Message}
	}
	return conditions.Unknown(ReasonNotHeardYet, "The operator has not read the nodes yet.")
}

// repairPlacement replaces one router of a crowded node or zone, under the same conditions as a rollout.
func (r *Reconciler) repairPlacement(ctx context.Context, s *scope) error {
	set, err := r.statefulSet(ctx, s)
	if err != nil || set == nil || !metav1.IsControlledBy(set, s.cluster) {
		return err
	}
	history := placement.ParseHistory(set.Annotations)
	if s.risk == nil || s.risk.Move == nil {
		s.memory.repairable.reset()
		if redundant(s).IsTrue() && history.Expired(s.now) {
			return r.writeRepairs(ctx, set, nil)
		}
		return nil
	}
	pod := s.risk.Move
	next, allowed := history.Next(pod.UID)
	if !allowed {
		s.reportRisk(fmt.Sprintf("The operator has replaced a router %d times, and has given up: make room on another %s, and delete pod %s.",
			history.Repairs, s.risk.Level, pod.Name))
		return nil
	}
	if s.now.Before(next) {
		s.reportRisk(fmt.Sprintf("The operator replaces %s after %s.", pod.Name, next.UTC().Format(time.RFC3339)))
		s.requeueAfter(next.Sub(s.now))
		return nil
	}

	view := r.rolloutView(s, set)
	unsettled := func(p rolloutPod) bool { return p.outdated || p.surplus || p.stopping || !p.ready }
	settled := !unobserved(set) && len(view.pods) == view.desired && !slices.ContainsFunc(view.pods, unsettled)
	// The pause lets the next drain of a series begin first.
	if !s.hasLasted(&s.memory.repairable, settled, gracePeriod) {
		return nil
	}
	for i := range view.pods {
		view.pods[i].outdated = view.pods[i].uid == pod.UID
	}
	move := decide(view)
	if move.action != actionDrain {
		s.reportRisk(fmt.Sprintf("The operator waits before it replaces %s. %s", pod.Name, move.message))
		return nil
	}
	// The repair is counted first: an operator that crashes after each eviction must not repeat it forever.
	if history.Pod != pod.UID {
		err = r.writeRepairs(ctx, set, new(history.With(pod.UID, s.now)))
		if err != nil {
			return err
		}
	}
	move.reason = reasonMovingRouter
	move.message = fmt.Sprintf("Replacing pod %s, so that it starts on another %s. %s", pod.Name, s.risk.Level, s.risk)
	s.decision = move
	err = r.act(ctx, s, pod.DeepCopy())
	if s.decision.action == actionWait {
		s.reportRisk(s.decision.message)
	}
	return err
}

// writeRepairs stores the history of repairs, or removes it if history is nil.
func (r *Reconciler) writeRepairs(ctx context.Context, set *appsv1.StatefulSet, history *placement.History) error {
	var value *string
	if history != nil {
		encoded, err := json.Marshal(history)
		if err != nil {
			return err
		}
		value = new(string(encoded))
	}
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"annotations": map[string]any{placement.Annotation: value}}})
	if err != nil {
		return err
	}
	err = r.Client.Patch(ctx, set.DeepCopy(), client.RawPatch(types.MergePatchType, patch), client.FieldOwner(ssa.FieldOwner))
	if err != nil {
		return fmt.Errorf("recording the repairs of the placement in StatefulSet %s: %w", set.Name, err)
	}
	return nil
}

// riskEvent returns the event for a placement that has become a risk.
func riskEvent(before, after []metav1.Condition) (conditions.Event, bool) {
	if !meta.IsStatusConditionFalse(after, v1alpha1.ConditionRedundant) || meta.IsStatusConditionFalse(before, v1alpha1.ConditionRedundant) {
		return conditions.Event{}, false
	}
	risk := meta.FindStatusCondition(after, v1alpha1.ConditionRedundant)
	event := conditions.Event{Type: corev1.EventTypeWarning, Reason: risk.Reason, Action: "Observe", Note: risk.Message}
	return event, risk.Reason != reasonTooFewRouters
}

// withMajority returns the WampClusters whose placement matters.
func (r *Reconciler) withMajority(ctx context.Context) (requests []ctrl.Request) {
	var clusters v1alpha1.WampClusterList
	err := r.Client.List(ctx, &clusters, client.UnsafeDisableDeepCopy)
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "listing WampClusters")
	}
	for i := range clusters.Items {
		if clusters.Items[i].Spec.PartitionPolicy == v1alpha1.PartitionMajority {
			requests = append(requests, ctrl.Request{NamespacedName: client.ObjectKeyFromObject(&clusters.Items[i])})
		}
	}
	return requests
}
