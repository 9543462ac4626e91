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

	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// ReasonPaused is the reason of the Progressing condition while spec.paused is set. Programmed has it too if the pause keeps
// a new snapshot from the routers.
const ReasonPaused = "Paused"

// owns reports whether the WampCluster controls object. It also reports true for an orphan of the WampCluster whose adoption
// is delayed by spec.paused or by an error.
func (s *scope) owns(object metav1.Object) bool {
	pending := s.cluster.Spec.Paused || !s.memory.orphansAdopted
	return metav1.IsControlledBy(object, s.cluster) || pending && isOrphan(object, s.cluster)
}

// completeRestore creates the routers' ConfigMap for a paused WampCluster that was restored from a backup. Backups leave
// that ConfigMap out, and the restored pods cannot start without it.
func (r *Reconciler) completeRestore(ctx context.Context, s *scope) error {
	set, err := r.statefulSet(ctx, s)
	if err != nil || set == nil || !isOrphan(set, s.cluster) {
		return err
	}
	name := types.NamespacedName{Namespace: s.name.Namespace, Name: resource.ConfigName(s.name.Name)}
	err = r.Client.Get(ctx, name, &corev1.ConfigMap{})
	if apierrors.IsNotFound(err) {
		err = r.Live.Get(ctx, name, &corev1.ConfigMap{}) // the cache may be behind
	}
	if err == nil {
		return nil
	}
	if !apierrors.IsNotFound(err) {
		return fmt.Errorf("reading ConfigMap %s: %w", name, err)
	}

	service := &corev1.Service{}
	name.Name = resource.PeersServiceName(s.name.Name)
	err = r.Client.Get(ctx, name, service)
	if client.IgnoreNotFound(err) != nil { // without the Service, routers find each other by DNS
		return fmt.Errorf("reading Service %s: %w", name, err)
	}
	// A change of spec.replicas must not take effect during the pause, so use the StatefulSet's replicas.
	peers := resource.RouterPeers(s.cluster, *set.Spec.Replicas, service.Spec.ClusterIP, "")
	ctrl.LoggerFrom(ctx).Info("creating the routers' ConfigMap from the spec of a paused WampCluster, because the restore has none")
	config, _, err := r.routerConfigMap(ctx, s, peers)
	if err != nil {
		return err
	}
	return r.applier.Apply(ctx, s.cluster, config, &corev1.ConfigMap{})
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
