package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/cluster/placement"
	"github.com/wamp-operator/wamp-operator/controllers/cluster/rollout"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/kubeapi"
)

// reasonMovingRouter is the reason of the event that is emitted when a router is evicted to move it to another node or zone.
//
// Uses:
//   - Event: the operator stops a router.
const reasonMovingRouter = "MovingRouter"

// capacityCheck caches the result of checking whether a replacement pod would be admitted and would fit on a node. The check
// is repeated periodically, because no watch reports that capacity has become free.
type capacityCheck struct {
	// inputs identifies the pod template and the pod or nodes that were checked. The cached result is valid only for the
	// same inputs.
	inputs   string
	at       time.Time
	obstacle placement.Obstacle
	// took is how long the check held one of the turns that updates share. A check for a repair takes no turn.
	took time.Duration
}

// planRepair decides whether to move a router off a node or zone that has too many, and explains the outcome in the
// Redundant condition. It clears s.placementRisk.PodToEvict if no router is to be moved.
func (r *Reconciler) planRepair(ctx context.Context, s *scope) {
	if s.placementRisk.PodToEvict == nil {
		s.reportRisk(s.placementRisk.Obstacle)
		return
	}
	switch obstacle := r.repairObstacle(ctx, s, r.Resync); {
	case obstacle != "":
		s.reportRisk(obstacle)
		s.placementRisk.PodToEvict = nil
	case s.cluster.Spec.Paused || s.cluster.Spec.PlacementRepair == v1alpha1.PlacementRepairNone:
		s.reportRisk(fmt.Sprintf("Another %s is free, but spec.placementRepair or spec.paused keeps the operator from moving a router: delete pod %s.",
			s.placementRisk.Level, s.placementRisk.PodToEvict.Name))
		s.placementRisk.PodToEvict = nil
	default:
		s.reportRisk(fmt.Sprintf("The operator replaces %s when all routers are ready.", s.placementRisk.PodToEvict.Name))
	}
}

// repairObstacle returns why the router that is to be moved off a crowded node or zone could not run on a better node, or ""
// if it could. It reuses a result younger than maxAge. An API error is returned as an obstacle, so that the reconcile
// continues and publishes the snapshot.
func (r *Reconciler) repairObstacle(ctx context.Context, s *scope, maxAge time.Duration) string {
	last := &s.memory.repairCheck
	targets := s.placementRisk.Fingerprint()
	if last.inputs == targets && s.now.Sub(last.at) < maxAge {
		return last.obstacle.Message
	}
	bounded, cancel := context.WithTimeout(ctx, gracePeriod)
	defer cancel()
	set, err := r.statefulSet(bounded, s)
	if err == nil && set == nil {
		return "The operator moves no router while the StatefulSet is missing."
	}
	obstacle := ""
	if err == nil {
		obstacle, err = placement.CheckCapacity(bounded, r.uncached(), set, s.placementRisk)
	}
	if err != nil {
		obstacle = "The operator moves no router until it knows which nodes have room: " + conditions.Sentence(err.Error())
	}
	*last = capacityCheck{inputs: targets, at: s.now, obstacle: placement.Obstacle{Message: obstacle}}
	return obstacle
}

// repairPlacement evicts one router from a node or zone that has too many, so that it is scheduled elsewhere. It applies the
// same safety checks as a rollout.
func (r *Reconciler) repairPlacement(ctx context.Context, s *scope) error {
	set, err := r.statefulSet(ctx, s)
	if err != nil || set == nil || !metav1.IsControlledBy(set, s.cluster) {
		return err
	}
	history := placement.ParseHistory(set.Annotations)
	if s.placementRisk == nil || s.placementRisk.PodToEvict == nil {
		s.memory.readyToMoveTimer.reset()
		switch {
		case !redundant(s).IsTrue():
		case history.Expired(s.now):
			return r.writeRepairs(ctx, set, nil)
		case history != history.AfterSuccess():
			return r.writeRepairs(ctx, set, new(history.AfterSuccess()))
		}
		return nil
	}
	pod := s.placementRisk.PodToEvict
	if history.LastRepairFailed(s.placementRisk) {
		s.reportRisk(fmt.Sprintf("The scheduler did not choose a better %s for the last pod that the operator replaced. It tries again when the nodes change.", s.placementRisk.Level))
		return nil
	}
	next, allowed := history.NextEvictionTime(pod.UID)
	if !allowed {
		s.reportRisk(fmt.Sprintf("The operator has replaced a router %d times, and has given up: make room on another %s, and delete pod %s.",
			history.Repairs, s.placementRisk.Level, pod.Name))
		return nil
	}
	if s.now.Before(next) {
		s.reportRisk(fmt.Sprintf("The operator replaces %s after %s.", pod.Name, next.UTC().Format(time.RFC3339)))
		s.requeueAfter(next.Sub(s.now))
		return nil
	}

	view := r.rolloutView(s, set)
	unsettled := func(p rollout.Pod) bool { return p.Outdated || p.Surplus || p.Stopping || !p.Ready }
	settled := !isGenerationUnobserved(set) && len(view.Pods) == view.Desired && !slices.ContainsFunc(view.Pods, unsettled)
	// Evict only after all pods have been ready for gracePeriod. If nodes are being drained one after another, that gives
	// the next drain time to begin before this eviction.
	if !s.hasLasted(&s.memory.readyToMoveTimer, settled, gracePeriod) {
		return nil
	}
	for i := range view.Pods {
		view.Pods[i].Outdated = view.Pods[i].UID == pod.UID
	}
	move := rollout.Decide(view)
	if move.Action != rollout.ActionDrain {
		s.reportRisk(fmt.Sprintf("The operator waits before it replaces %s. %s", pod.Name, move.Message))
		return nil
	}
	obstacle := r.repairObstacle(ctx, s, 0)
	if obstacle != "" {
		s.reportRisk(obstacle)
		return nil
	}
	// Record the attempt before the eviction, so that an operator that crashes after each eviction does not repeat it
	// forever.
	if history.Pod != pod.UID {
		err = r.writeRepairs(ctx, set, new(history.WithEviction(s.placementRisk, s.now)))
		if err != nil {
			return err
		}
	}
	move.Reason = reasonMovingRouter
	move.Message = fmt.Sprintf("Replacing pod %s, so that it starts on another %s. %s", pod.Name, s.placementRisk.Level, s.placementRisk)
	s.decision = move
	err = r.stopPod(ctx, s, pod, false)
	if s.decision.Action == rollout.ActionWait {
		s.reportRisk(s.decision.Message)
	}
	return err
}

// writeRepairs stores history, the recent evictions that were meant to spread the routers better, in an annotation of the
// StatefulSet. It removes the annotation if history is nil.
func (r *Reconciler) writeRepairs(ctx context.Context, set *appsv1.StatefulSet, history *placement.History) error {
	if history == nil {
		return r.writeRecord(ctx, set, placement.Annotation, nil)
	}
	return r.writeRecord(ctx, set, placement.Annotation, history)
}

// writeRecord stores a record as JSON in an annotation of a StatefulSet, or removes the annotation if record is nil.
func (r *Reconciler) writeRecord(ctx context.Context, set *appsv1.StatefulSet, annotation string, record any) error {
	var value *string
	if record != nil {
		encoded, err := json.Marshal(record)
		if err != nil {
			return err
		}
		value = new(string(encoded))
	}
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"annotations": map[string]any{annotation: value}}})
	if err != nil {
		return err
	}
	err = r.Client.Patch(ctx, set.DeepCopy(), client.RawPatch(types.MergePatchType, patch), client.FieldOwner(kubeapi.FieldOwner))
	if err != nil {
		return fmt.Errorf("writing the annotation %s of StatefulSet %s: %w", annotation, set.Name, err)
	}
	return nil
}
