package calleepods

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// LabelActive is "true" on the pod of an active callee, and absent from other pods.
const LabelActive = "wamp-operator.io/active"

// activeDeletionCost is the deletion cost of an active pod. A ReplicaSet removes pods with a lower cost first, and the
// default is 0. Any other value was set by someone else, and is left alone.
const activeDeletionCost = "1000000"

// labeledPod records a pod that has LabelActive, so that the label can be removed when its callee is no longer active.
type labeledPod struct {
	name string
	// activeSessions lists the pod's sessions that were last seen as active callees. It is empty if an earlier operator process
	// set the label.
	activeSessions []session
	// foundAtStartup is the pod object if the label was set by an earlier operator process, and otherwise nil.
	foundAtStartup *corev1.Pod
	// lastWriteFailed is true if the last write of the label has failed. The API server may still have stored it.
	lastWriteFailed bool
}

// mayBeActive reports whether the pod may still run an active callee that the operator cannot see. unknown is the set of
// WampClusters whose routers' reports are unavailable.
func (p labeledPod) mayBeActive(unknown map[types.NamespacedName]bool) bool {
	if len(p.activeSessions) == 0 {
		return len(unknown) > 0
	}
	return slices.ContainsFunc(p.activeSessions, func(id session) bool { return unknown[id.cluster] })
}

// awaitsLookup reports whether the pod runs an active callee that is listed in delayed. delayed holds the callees that have
// not been matched to their pods yet.
func (p labeledPod) awaitsLookup(delayed map[session]*callee) bool {
	for id, c := range delayed {
		if c.active && (slices.Contains(p.activeSessions, id) || p.foundAtStartup != nil && c.runsIn(p.foundAtStartup)) {
			return true
		}
	}
	return false
}

// moveLabels sets LabelActive and the deletion cost on the pods of active callees, and removes both from other pods. A pod
// without a known callee keeps them while its cluster's callees are unknown, because the operator may merely be unable to
// reach the routers.
func (r *Reconciler) moveLabels(ctx context.Context, namespace string, state *namespaceState, pods []*gatedPod, declared declarations) error {
	if state.labeled == nil {
		labeled, err := r.listLabeled(ctx, namespace)
		if err != nil {
			return err
		}
		state.labeled = labeled
	}
	byUID := make(map[types.UID]*gatedPod, len(pods))
	for _, p := range pods {
		byUID[p.uid] = p
	}

	// Remove old labels first, so that a Service that selects LabelActive never has two pods.
	var errs []error
	for uid, labeled := range state.labeled {
		gated, hasCallee := byUID[uid]
		if hasCallee && len(gated.activeSessions) > 0 || !hasCallee && labeled.mayBeActive(declared.clustersWithUnknownCallees) || labeled.awaitsLookup(declared.awaitingPodLookup) {
			continue
		}
		err := r.setActive(ctx, types.NamespacedName{Namespace: namespace, Name: labeled.name}, uid, false)
		if err == nil {
			delete(state.labeled, uid)
			continue
		}
		labeled.lastWriteFailed = true
		state.labeled[uid] = labeled
		errs = append(errs, err)
	}
	for _, p := range pods {
		if len(p.activeSessions) == 0 {
			continue
		}
		var err error
		if labeled, known := state.labeled[p.uid]; !known || labeled.lastWriteFailed {
			err = r.setActive(ctx, p.name, p.uid, true)
			errs = append(errs, err)
		}
		state.labeled[p.uid] = labeledPod{name: p.name.Name, activeSessions: p.activeSessions, lastWriteFailed: err != nil}
	}
	return errors.Join(errs...)
}

// listLabeled returns the pods with the readiness gate that already have LabelActive, from an earlier operator process.
func (r *Reconciler) listLabeled(ctx context.Context, namespace string) (map[types.UID]labeledPod, error) {
	var list corev1.PodList
	err := r.Live.List(ctx, &list, client.InNamespace(namespace), client.HasLabels{LabelActive})
	if err != nil {
		return nil, fmt.Errorf("listing the pods with the label %s: %w", LabelActive, err)
	}
	labeled := map[types.UID]labeledPod{}
	for i := range list.Items {
		if optedIn(&list.Items[i]) {
			labeled[list.Items[i].UID] = labeledPod{name: list.Items[i].Name, foundAtStartup: &list.Items[i]}
		}
	}
	return labeled, nil
}

// setActive adds or removes LabelActive and the deletion cost of a pod. It does nothing if the pod is gone.
func (r *Reconciler) setActive(ctx context.Context, name types.NamespacedName, uid types.UID, active bool) error {
	err := retry.RetryOnConflict(retry.DefaultRetry, func() error {
		object := &corev1.Pod{}
		err := r.Live.Get(ctx, name, object)
		if err != nil || object.UID != uid {
			return err
		}
		patch := client.MergeFromWithOptions(object.DeepCopy(), client.MergeFromWithOptimisticLock{})
		setActiveMetadata(&object.ObjectMeta, active)
		return r.Client.Patch(ctx, object, patch)
	})
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("writing the label %s of pod %s: %w", LabelActive, name, err)
	}
	return nil
}

func setActiveMetadata(object *metav1.ObjectMeta, active bool) {
	cost, hasCost := object.Annotations[corev1.PodDeletionCost]
	if !active {
		delete(object.Labels, LabelActive)
		if cost == activeDeletionCost {
			delete(object.Annotations, corev1.PodDeletionCost)
		}
		return
	}
	metav1.SetMetaDataLabel(object, LabelActive, "true")
	if !hasCost {
		metav1.SetMetaDataAnnotation(object, corev1.PodDeletionCost, activeDeletionCost)
	}
}
