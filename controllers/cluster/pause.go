package cluster

import (
	"context"
	"errors"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	corev1ac "k8s.io/client-go/applyconfigurations/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// ReasonPaused is the reason of the Progressing condition while spec.paused is set. Programmed has it too if the pause keeps
// a new snapshot from the routers.
//
// Uses:
//   - WampCluster Progressing: `spec.paused` is set. The condition is `False`. Remove that field.
//   - WampCluster Programmed: `spec.paused` keeps a change from reaching the routers. Remove `spec.paused`.
const ReasonPaused = "Paused"

// owns reports whether the WampCluster controls object. It also reports true for an orphan of the WampCluster whose adoption
// is delayed by spec.paused or by an error.
func (s *scope) owns(object metav1.Object) bool {
	pending := s.cluster.Spec.Paused || !s.memory.orphansAdopted
	return metav1.IsControlledBy(object, s.cluster) || pending && isOrphan(object, s.cluster)
}

// completeRestore creates the Services and the routers' ConfigMap for a paused WampCluster that was restored from a backup.
// Backups leave them out, and the restored pods cannot start or be reached without them.
func (r *Reconciler) completeRestore(ctx context.Context, s *scope) error {
	set, err := r.statefulSet(ctx, s)
	if err != nil || set == nil || !isOrphan(set, s.cluster) {
		return err
	}
	return errors.Join(
		r.restoreService(ctx, s, resource.HeadlessService(s.cluster)),
		r.restoreService(ctx, s, resource.ClientService(s.cluster)),
		r.restoreRouterConfig(ctx, s, set),
	)
}

// restoreService creates a Service, unless it exists.
func (r *Reconciler) restoreService(ctx context.Context, s *scope, service *corev1ac.ServiceApplyConfiguration) error {
	exists, err := r.readIfExists(ctx, s, *service.Name, &corev1.Service{})
	if err != nil || exists {
		return err
	}
	ctrl.LoggerFrom(ctx).Info("creating a Service from the spec of a paused WampCluster, because the restore has none", "service", *service.Name)
	return r.applier.Apply(ctx, s.cluster, service, &corev1.Service{})
}

// restoreRouterConfig creates the routers' ConfigMap and the peers Service that it names, unless the ConfigMap exists.
func (r *Reconciler) restoreRouterConfig(ctx context.Context, s *scope, set *appsv1.StatefulSet) error {
	exists, err := r.readIfExists(ctx, s, resource.ConfigName(s.name.Name), &corev1.ConfigMap{})
	if err != nil || exists {
		return err
	}
	service := &corev1.Service{}
	exists, err = r.readIfExists(ctx, s, resource.PeersServiceName(s.name.Name), service)
	address := service.Spec.ClusterIP
	if err == nil && !exists {
		address, err = r.peersAddress(ctx, s)
	}
	if err != nil {
		return err
	}
	// A change of spec.replicas must not take effect during the pause, so use the StatefulSet's replicas.
	peers := resource.RouterPeers(s.cluster, *set.Spec.Replicas, address, "")
	ctrl.LoggerFrom(ctx).Info("creating the routers' ConfigMap from the spec of a paused WampCluster, because the restore has none")
	config, _, err := r.routerConfigMap(ctx, s, peers)
	if err != nil {
		return err
	}
	return r.applier.Apply(ctx, s.cluster, config, &corev1.ConfigMap{})
}

// readIfExists reads the named object of the WampCluster's namespace, and reports whether it exists.
func (r *Reconciler) readIfExists(ctx context.Context, s *scope, name string, object client.Object) (bool, error) {
	key := types.NamespacedName{Namespace: s.name.Namespace, Name: name}
	err := r.Client.Get(ctx, key, object)
	if apierrors.IsNotFound(err) {
		err = r.Live.Get(ctx, key, object) // the cache may be behind
	}
	if client.IgnoreNotFound(err) != nil {
		return false, fmt.Errorf("reading %s: %w", key, err)
	}
	return err == nil, nil
}

// readAdminToken reads the token for the routers' admin port from its Secret, unless the token is already in memory.
// During a pause, ensureAdminSecret does not keep that token up to date, so it is read again after a change of its Secret.
func (r *Reconciler) readAdminToken(ctx context.Context, s *scope) error {
	token := &s.memory.admin
	outdated := s.cluster.Spec.Paused && s.now.Sub(token.checked) >= r.Resync
	if token.value != nil && !outdated {
		return nil
	}
	secret := &corev1.Secret{}
	name := types.NamespacedName{Namespace: s.name.Namespace, Name: resource.AdminSecretName(s.name.Name)}
	err := r.Live.Get(ctx, name, secret)
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("reading Secret %s: %w", name, err)
	}
	if value := secret.Data[resource.AdminToken]; len(value) > 0 && s.owns(secret) {
		token.value = value
	}
	if s.cluster.Spec.Paused {
		token.checked = s.now
	}
	return nil
}
