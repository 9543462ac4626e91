package cluster

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/internal/apierror"
	"github.com/wamp-operator/wamp-operator/controllers/internal/placement"
	"github.com/wamp-operator/wamp-operator/controllers/internal/trial"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// Reasons of the condition Progressing while another WampCluster tries the default image, and after that has failed.
const (
	reasonImageTrial       = "ImageTrial"
	reasonImageTrialFailed = "ImageTrialFailed"
)

// The pauses before a waiting WampCluster checks a trial again, while that runs and after it has failed.
const (
	trialWait       = time.Second
	failedTrialWait = 10 * time.Second
)

// trials is what the passes of all WampClusters share about the default image.
type trials struct {
	// turn is held from the decision to begin a trial until its router has been stopped.
	turn sync.Mutex

	mu sync.Mutex
	// begun has the start of each trial that this process has begun, by the UID of the WampCluster. The cache may not
	// show its record yet.
	begun map[types.UID]time.Time
}

func (t *trials) begin(cluster types.UID, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.begun == nil {
		t.begun = map[types.UID]time.Time{}
	}
	t.begun[cluster] = now.UTC().Truncate(time.Second)
}

func (t *trials) forget(cluster types.UID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.begun, cluster)
}

// recordOf returns the record of a WampCluster's images. A trial is forgotten only when the default image changes.
func (r *Reconciler) recordOf(cluster *v1alpha1.WampCluster, set *appsv1.StatefulSet) trial.Record {
	r.trials.mu.Lock()
	defer r.trials.mu.Unlock()
	record := trial.Parse(set.Annotations)
	if since, begun := r.trials.begun[cluster.UID]; begun && !slices.Contains(record.Served, r.Image) {
		record.Trying = r.Image
		record.Since = since
	}
	if record.Trying != r.Image {
		return trial.Record{Served: record.Served}
	}
	return record
}

// recordImages stores the record of a WampCluster's images. It runs before the template changes, so that a rollback
// finds the image of the earlier release.
func (r *Reconciler) recordImages(ctx context.Context, s *scope) error {
	set, err := r.statefulSet(ctx, s)
	if err != nil || set == nil || !metav1.IsControlledBy(set, s.cluster) {
		return err
	}
	record := r.recordOf(s.cluster, set)
	serves := func(pod corev1.Pod) bool { return isUpdated(set, &pod) && isReady(&pod) }
	image := appliedTo(set).Image
	// Another image in the template comes from admission or from an edit by hand. Routers that run the latter prove nothing
	// about the default image.
	mayBeEdited := image == r.Image && image != traitsOf(set).Image && set.Generation != s.memory.appliedGeneration
	if image != "" && !mayBeEdited && slices.ContainsFunc(s.pods, serves) {
		record = record.WithServed(image)
	}
	if reflect.DeepEqual(record, trial.Parse(set.Annotations)) {
		return nil
	}
	err = r.writeRecord(ctx, set, trial.Annotation, &record)
	// A policy may refuse every edit of the StatefulSet but the one that corrects its template, which comes next.
	if apierror.Classify(err).IsRefusal() {
		ctrl.LoggerFrom(ctx).Error(err, "recording the images that have served")
		return nil
	}
	return client.IgnoreNotFound(err)
}

// isUpdated reports whether a pod is known to have the StatefulSet's template.
func isUpdated(set *appsv1.StatefulSet, pod *corev1.Pod) bool {
	return !unobserved(set) && set.Status.UpdateRevision != "" && !isOutdated(set, pod)
}

// isUntried reports whether a WampCluster is to run the default image, and no router has become ready with that yet.
func (r *Reconciler) isUntried(ctx context.Context, s *scope, set *appsv1.StatefulSet) (bool, error) {
	if s.cluster.Spec.Image != "" || appliedTo(set).Image != r.Image {
		return false, nil
	}
	var sets appsv1.StatefulSetList
	err := r.Client.List(ctx, &sets, client.UnsafeDisableDeepCopy)
	if err != nil {
		return false, fmt.Errorf("listing StatefulSets: %w", err)
	}
	served := func(each appsv1.StatefulSet) bool {
		return slices.Contains(trial.Parse(each.Annotations).Served, r.Image)
	}
	return !slices.ContainsFunc(sets.Items, served), nil
}

// awaitedTrial returns the WampCluster that tries the default image before this one, or nil.
func (r *Reconciler) awaitedTrial(ctx context.Context, s *scope) (*trial.Cluster, error) {
	others, err := r.otherTrials(ctx, s)
	if err != nil {
		return nil, err
	}
	// A candidate that does not begin is held by something that its status does not show.
	idle := trial.Awaited(others, false) == nil
	overdue := s.hasLasted(&s.memory.rollout.yielding, idle, stallTimeout)
	return trial.Awaited(others, !canSpareRouter(s.cluster) && !overdue), nil
}

// otherTrials returns the part that each other WampCluster of this operator has in the trial of the default image.
func (r *Reconciler) otherTrials(ctx context.Context, s *scope) ([]trial.Cluster, error) {
	var clusters v1alpha1.WampClusterList
	err := r.Client.List(ctx, &clusters, client.UnsafeDisableDeepCopy)
	if err != nil {
		return nil, fmt.Errorf("listing WampClusters: %w", err)
	}
	var others []trial.Cluster
	for i := range clusters.Items {
		cluster := &clusters.Items[i]
		if cluster.UID == s.cluster.UID || cluster.DeletionTimestamp != nil {
			continue
		}
		// A WampCluster whose owner cannot be read is not reconciled either.
		owner, err := r.Namespaces.Owner(ctx, cluster.Namespace)
		if err != nil || owner != "" {
			continue
		}
		other, err := r.trialOf(ctx, cluster, s.now)
		if err != nil {
			return nil, err
		}
		others = append(others, other)
	}
	return others, nil
}

// trialOf returns the part that a WampCluster has in the trial of the default image.
func (r *Reconciler) trialOf(ctx context.Context, cluster *v1alpha1.WampCluster, now time.Time) (trial.Cluster, error) {
	result := trial.Cluster{Name: client.ObjectKeyFromObject(cluster)}
	set := &appsv1.StatefulSet{}
	err := r.Client.Get(ctx, client.ObjectKey{Namespace: cluster.Namespace, Name: resource.StatefulSetName(cluster.Name)}, set)
	if err != nil {
		return result, client.IgnoreNotFound(err)
	}
	record := r.recordOf(cluster, set)
	if record.Trying == "" {
		result.Candidate = cluster.Spec.Image == "" && canSpareRouter(cluster) && isFreeToUpdate(cluster)
		return result, nil
	}
	if cluster.Spec.Image != "" && cluster.Spec.Image != r.Image {
		result.State = trial.Failed
		result.Failure = "its spec.image was set before a router became ready; remove that field to repeat the trial."
		return result, nil
	}
	var pods corev1.PodList
	err = r.Client.List(ctx, &pods, client.InNamespace(cluster.Namespace), client.MatchingLabels(resource.Selector(cluster.Name)))
	if err != nil {
		return result, fmt.Errorf("listing the pods of WampCluster %s: %w", result.Name, err)
	}
	result.State, result.Failure = trialState(cluster, set, pods.Items, now.Sub(record.Since))
	return result, nil
}

// trialState returns the state of a trial that has lasted for some time, and what is wrong if it has failed.
func trialState(cluster *v1alpha1.WampCluster, set *appsv1.StatefulSet, pods []corev1.Pod, lasted time.Duration) (trial.State, string) {
	stopping := time.Duration(ptr.Deref(set.Spec.Template.Spec.TerminationGracePeriodSeconds, 0)) * time.Second
	overdue := lasted > stopping+stallTimeout
	blocked := reasonOf(cluster, v1alpha1.ConditionStalled) == ReasonPodRefused || reasonOf(cluster, v1alpha1.ConditionProgressing) == ReasonRouterLost
	for i := range pods {
		pod := &pods[i]
		if isOutdated(set, pod) || pod.DeletionTimestamp != nil {
			continue
		}
		text, stuck := trouble(pod)
		switch {
		case isReady(pod):
			// The image is about to be recorded as served.
		case hasReachedImage(pod) && stuck:
			return trial.Failed, "pod " + pod.Name + ": " + text
		case hasReachedImage(pod) && overdue && !blocked:
			return trial.Failed, "pod " + pod.Name + " does not become ready: see its log."
		case !hasReachedImage(pod) && text != "":
			blocked = true
		}
	}
	if blocked || overdue {
		return trial.None, ""
	}
	return trial.Running, ""
}

// hasReachedImage reports whether a pod's router depends only on its image: the kubelet has failed to pull that, or has
// run it, and no other container is in trouble.
func hasReachedImage(pod *corev1.Pod) bool {
	other, _ := besides(pod)
	return slices.ContainsFunc(pod.Status.ContainerStatuses, func(c corev1.ContainerStatus) bool {
		waiting := c.State.Waiting
		ran := waiting == nil || c.RestartCount > 0 || waiting.Reason == "CrashLoopBackOff"
		return c.Name == resource.ContainerName && (ran && other == "" || waiting != nil && slices.Contains(imageMissing, waiting.Reason))
	})
}

// canSpareRouter reports whether a WampCluster keeps serving with one router less.
func canSpareRouter(cluster *v1alpha1.WampCluster) bool {
	replicas := int(resource.Replicas(cluster))
	if cluster.Spec.PartitionPolicy == v1alpha1.PartitionMajority {
		return placement.Tolerated(replicas) > 0
	}
	return replicas > 1
}

// isFreeToUpdate reports whether the status of a WampCluster shows nothing that holds an update.
func isFreeToUpdate(cluster *v1alpha1.WampCluster) bool {
	moving := []string{ReasonSettled, ReasonRollingOut, reasonImageTrial, reasonImageTrialFailed}
	return !cluster.Spec.Paused && cluster.Status.ReadyReplicas == resource.Replicas(cluster) &&
		slices.Contains(moving, reasonOf(cluster, v1alpha1.ConditionProgressing))
}

// reasonOf returns the stored reason of a WampCluster's condition, or "".
func reasonOf(cluster *v1alpha1.WampCluster, condition string) string {
	stored := meta.FindStatusCondition(cluster.Status.Conditions, condition)
	if stored == nil {
		return ""
	}
	return stored.Reason
}
