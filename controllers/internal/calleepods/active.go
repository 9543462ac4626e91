package calleepods

import (
	"context"
	"errors"
	"fmt"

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

// moveLabels marks the pods of active callees, and unmarks others. Unless complete is set, a pod without a known
// callee keeps its marks: the operator may merely be unable to reach the routers.
func (r *Reconciler) moveLabels(ctx context.Context, namespace string, state *namespaceState, pods []*podRole, complete bool) error {
	if state.labeled == nil {
		labeled, err := r.listLabeled(ctx, namespace)
		if err != nil {
			return err
		}
		state.labeled = labeled
	}
	roles := make(map[types.UID]*podRole, len(pods))
	for _, p := range pods {
		roles[p.uid] = p
	}

	// The old label goes first, so that a Service which selects it never has two pods.
	var errs []error
	for uid, name := range state.labeled {
		role, hasCallee := roles[uid]
		if hasCallee && role.active || !hasCallee && !complete {
			continue
		}
		err := r.setActive(ctx, types.NamespacedName{Namespace: namespace, Name: name}, uid, false)
		if err == nil {
			delete(state.labeled, uid)
		}
		errs = append(errs, err)
	}
	for _, p := range pods {
		if !p.active || state.labeled[p.uid] != "" {
			continue
		}
		err := r.setActive(ctx, p.name, p.uid, true)
		if err == nil {
			state.labeled[p.uid] = p.name.Name
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// listLabeled returns the names of the pods that an earlier operator has marked.
func (r *Reconciler) listLabeled(ctx context.Context, namespace string) (map[types.UID]string, error) {
	var list corev1.PodList
	err := r.Live.List(ctx, &list, client.InNamespace(namespace), client.HasLabels{LabelActive})
	if err != nil {
		return nil, fmt.Errorf("listing the pods with the label %s: %w", LabelActive, err)
	}
	labeled := map[types.UID]string{}
	for i := range list.Items {
		if optedIn(&list.Items[i]) {
			labeled[list.Items[i].UID] = list.Items[i].Name
		}
	}
	return labeled, nil
}

// setActive adds or removes the label and the deletion cost of a pod. It does nothing if the pod is gone.
func (r *Reconciler) setActive(ctx context.Context, name types.NamespacedName, uid types.UID, active bool) error {
	err := retry.RetryOnConflict(retry.DefaultRetry, func() error {
		object := &corev1.Pod{}
		err := r.Live.Get(ctx, name, object)
		if err != nil || object.UID != uid {
			return err
		}
		patch := client.MergeFromWithOptions(object.DeepCopy(), client.MergeFromWithOptimisticLock{})
		mark(&object.ObjectMeta, active)
		return r.Client.Patch(ctx, object, patch)
	})
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("writing the label %s of pod %s: %w", LabelActive, name, err)
	}
	return nil
}

func mark(object *metav1.ObjectMeta, active bool) {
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
