package placement

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/controllers/kubeapi"
)

// +kubebuilder:rbac:groups=apps,resources=controllerrevisions,verbs=get

// API is the Kubernetes client for checking whether a replacement pod would be admitted and scheduled. It must not read from
// the cache, which lacks the pods of other workloads.
type API interface {
	client.Reader
	Create(ctx context.Context, object client.Object, options ...client.CreateOption) error
}

// successorOf returns the pod that the StatefulSet would create to replace router. It uses generateName, because the real
// name is still taken.
func successorOf(set *appsv1.StatefulSet, router *corev1.Pod) *corev1.Pod {
	template := set.Spec.Template.DeepCopy()
	pod := &corev1.Pod{ObjectMeta: template.ObjectMeta, Spec: template.Spec}
	pod.Namespace = router.Namespace
	pod.GenerateName = router.Name + "-"
	pod.Spec.Hostname = router.Name
	pod.Spec.Subdomain = set.Spec.ServiceName
	for _, label := range []string{appsv1.StatefulSetPodNameLabel, appsv1.PodIndexLabel} {
		metav1.SetMetaDataLabel(&pod.ObjectMeta, label, router.Labels[label])
	}
	metav1.SetMetaDataLabel(&pod.ObjectMeta, appsv1.StatefulSetRevisionLabel, set.Status.UpdateRevision)
	// blockOwnerDeletion is omitted, because setting it may require permission to update the StatefulSet's finalizers.
	pod.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "StatefulSet", Name: set.Name, UID: set.UID, Controller: new(true)}}
	return pod
}

// estimateSuccessor estimates the replacement for the pod router without a dry run. It assumes that admission makes the same
// changes as it made to router: resources, sidecars, overhead and priority.
func estimateSuccessor(ctx context.Context, api API, set *appsv1.StatefulSet, router *corev1.Pod) (*corev1.Pod, error) {
	previous, err := templateOf(ctx, api, router)
	if err != nil {
		return nil, err
	}
	pod := successorOf(set, router)
	for _, admitted := range router.Spec.Containers {
		next := containerNamed(pod.Spec.Containers, admitted.Name)
		if next == nil {
			pod.Spec.Containers = append(pod.Spec.Containers, admitted)
			continue
		}
		var before corev1.ResourceRequirements
		if c := containerNamed(previous.Spec.Containers, admitted.Name); c != nil {
			before = c.Resources
		}
		// If the template's resources are unchanged, use the running pod's. A webhook, such as a VerticalPodAutoscaler's,
		// can override even the amounts that the template specifies.
		if equality.Semantic.DeepEqual(before, next.Resources) {
			next.Resources = admitted.Resources
			continue
		}
		requested := withDefaults(statedRequests(next.Resources), statedRequests(before), admitted.Resources.Requests)
		next.Resources.Limits = withDefaults(next.Resources.Limits, before.Limits, admitted.Resources.Limits)
		next.Resources.Requests = requested
	}
	pod.Spec.InitContainers = router.Spec.InitContainers
	if ptr.Equal(pod.Spec.RuntimeClassName, router.Spec.RuntimeClassName) {
		pod.Spec.Overhead = router.Spec.Overhead
	}
	if pod.Spec.PriorityClassName == previous.Spec.PriorityClassName {
		pod.Spec.PriorityClassName = router.Spec.PriorityClassName
		pod.Spec.Priority = router.Spec.Priority
	}
	return pod, nil
}

// templateOf returns the template from which pod was created, read from its ControllerRevision. The template is empty if the
// revision is missing or forbidden.
func templateOf(ctx context.Context, api API, pod *corev1.Pod) (corev1.PodTemplateSpec, error) {
	name := pod.Labels[appsv1.StatefulSetRevisionLabel]
	if name == "" {
		return corev1.PodTemplateSpec{}, nil
	}
	var revision appsv1.ControllerRevision
	err := api.Get(ctx, client.ObjectKey{Namespace: pod.Namespace, Name: name}, &revision)
	if apierrors.IsNotFound(err) || kubeapi.Classify(err) == kubeapi.Forbidden {
		return corev1.PodTemplateSpec{}, nil
	}
	var set appsv1.StatefulSet
	if err == nil {
		err = json.Unmarshal(revision.Data.Raw, &set)
	}
	if err != nil {
		return corev1.PodTemplateSpec{}, fmt.Errorf("reading ControllerRevision %s: %w", name, err)
	}
	return set.Spec.Template, nil
}

func containerNamed(containers []corev1.Container, name string) *corev1.Container {
	at := slices.IndexFunc(containers, func(c corev1.Container) bool { return c.Name == name })
	if at < 0 {
		return nil
	}
	return &containers[at]
}

// statedRequests returns the requests of a template's container. A request defaults to its limit.
func statedRequests(resources corev1.ResourceRequirements) corev1.ResourceList {
	stated := corev1.ResourceList{}
	maps.Copy(stated, resources.Limits)
	maps.Copy(stated, resources.Requests)
	return stated
}

// withDefaults returns next, the resource amounts in the new template, plus the defaults that admission will probably add. A
// default is an amount that the running pod has (admitted) although its template did not (previous).
func withDefaults(next, previous, admitted corev1.ResourceList) corev1.ResourceList {
	all := corev1.ResourceList{}
	for name, amount := range admitted {
		if _, stated := previous[name]; !stated {
			all[name] = amount
		}
	}
	maps.Copy(all, next)
	return all
}
