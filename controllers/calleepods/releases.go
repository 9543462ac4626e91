package calleepods

import (
	"context"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// +kubebuilder:rbac:groups=apps,resources=replicasets;controllerrevisions,verbs=get

// revision identifies the object that holds a pod's template: a ReplicaSet or, for the pod of a StatefulSet or DaemonSet, a
// ControllerRevision. It is zero for other pods.
type revision struct{ kind, name string }

const kindReplicaSet = "ReplicaSet"

func revisionOf(object *corev1.Pod) revision {
	owner := metav1.GetControllerOf(object)
	hash := object.Labels[appsv1.ControllerRevisionHashLabelKey]
	switch {
	case owner == nil:
	case owner.Kind == kindReplicaSet:
		return revision{kindReplicaSet, owner.Name}
	case owner.Kind == "StatefulSet" && hash != "":
		return revision{"ControllerRevision", hash}
	case owner.Kind == "DaemonSet" && hash != "":
		return revision{"ControllerRevision", owner.Name + "-" + hash}
	}
	return revision{}
}

// release is one version of a workload, dated by the creation of its ReplicaSet or ControllerRevision. A rollback reuses
// that object, so the pods of a rollback are newer but belong to an older release.
type release struct {
	// workload is the UID of the Deployment, StatefulSet or the like. It is empty if it is not known.
	workload types.UID
	created  time.Time
}

// readReleases sets the release field of each pod from its ReplicaSet or ControllerRevision. It caches the results in state,
// and drops the entries of revisions without pods.
func (r *Reconciler) readReleases(ctx context.Context, namespace string, state *namespaceState, pods []*gatedPod) error {
	releases := map[revision]release{}
	for _, p := range pods {
		found, known := state.releases[p.revision]
		if !known && p.revision != (revision{}) {
			var err error
			found, err = r.readRelease(ctx, namespace, p.revision)
			if err != nil {
				return err
			}
			state.releases[p.revision] = found
		}
		releases[p.revision] = found
		p.release = found
	}
	state.releases = releases
	return nil
}

func (r *Reconciler) readRelease(ctx context.Context, namespace string, of revision) (release, error) {
	object := &metav1.PartialObjectMetadata{}
	object.SetGroupVersionKind(appsv1.SchemeGroupVersion.WithKind(of.kind))
	err := r.Live.Get(ctx, types.NamespacedName{Namespace: namespace, Name: of.name}, object)
	if apierrors.IsNotFound(err) {
		return release{}, nil
	}
	if err != nil {
		return release{}, fmt.Errorf("reading %s %s/%s: %w", of.kind, namespace, of.name, err)
	}
	owner := metav1.GetControllerOf(object)
	if owner == nil {
		return release{}, nil
	}
	return release{workload: owner.UID, created: object.CreationTimestamp.Time}, nil
}
