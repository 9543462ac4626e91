package cluster

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/controllers/kubeapi"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// replaceServices handles the removal of spec.service.ipFamilies. It deletes each Service whose primary IP family came from
// that field and differs from the Kubernetes cluster's default, because the primary family is immutable. The same reconcile
// recreates the Services.
func (r *Reconciler) replaceServices(ctx context.Context, s *scope) error {
	if len(s.cluster.Spec.Service.IPFamilies) > 0 {
		return nil
	}
	for _, name := range resource.ServiceNames(s.name.Name) {
		service := &corev1.Service{}
		key := types.NamespacedName{Namespace: s.name.Namespace, Name: name}
		err := r.Client.Get(ctx, key, service)
		if apierrors.IsNotFound(err) {
			continue
		}
		if err != nil {
			return fmt.Errorf("reading Service %s: %w", key, err)
		}
		if service.Annotations[resource.AnnotationFamilies] == "" || len(service.Spec.IPFamilies) == 0 || !metav1.IsControlledBy(service, s.cluster) {
			continue
		}
		first, err := r.defaultIPFamily(ctx, key.Namespace)
		if err != nil {
			return err
		}
		if first == "" || first == service.Spec.IPFamilies[0] {
			continue
		}
		ctrl.LoggerFrom(ctx).Info("recreating a Service for another IP family", "service", key, "was", service.Spec.IPFamilies[0], "family", first)
		if err := r.applier.Remove(ctx, s.cluster, key, &corev1.Service{}); err != nil {
			return err
		}
	}
	return nil
}

// defaultIPFamily finds the Kubernetes cluster's default IP family by creating a Service in a dry run. It returns "" if the
// API server refuses the dry run.
func (r *Reconciler) defaultIPFamily(ctx context.Context, namespace string) (corev1.IPFamily, error) {
	service := &corev1.Service{
		GenerateName: "wamp-operator-", Namespace: namespace,
		Spec: corev1.ServiceSpec{Ports: []corev1.ServicePort{{Port: 1}}},
	}
	err := r.Client.Create(ctx, service, client.DryRunAll)
	kind := kubeapi.Classify(err)
	if kind.IsRefusal() || kind == kubeapi.DryRunUnsupported {
		return "", nil // a Service that could not be recreated must not be deleted
	}
	if err != nil {
		return "", fmt.Errorf("finding the IP family of Services: %w", err)
	}
	if len(service.Spec.IPFamilies) == 0 {
		return "", nil
	}
	return service.Spec.IPFamilies[0], nil
}
