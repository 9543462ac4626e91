package cluster

import (
	"bytes"
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/kubeapi"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// ownSecretNames returns the Secrets that the operator writes and pods mount.
func ownSecretNames(cluster types.NamespacedName) []types.NamespacedName {
	var names []types.NamespacedName
	for _, name := range []string{
		resource.GossipSecretName(cluster.Name), resource.AdminSecretName(cluster.Name), resource.CredentialsName(cluster.Name),
	} {
		names = append(names, types.NamespacedName{Namespace: cluster.Namespace, Name: name})
	}
	return names
}

// keysBackup caches the content of the backup Secret for the gossip key and the admin token, as last read or written.
type keysBackup struct {
	gossip  keyState
	token   []byte
	checked time.Time
}

// readKeysBackup returns the backup Secret for the gossip key and the admin token, or nil if the WampCluster has none. taken
// is true if a Secret of that name exists but is not controlled by the WampCluster.
func (r *Reconciler) readKeysBackup(ctx context.Context, s *scope) (copied *corev1.Secret, taken bool, err error) {
	secret := &corev1.Secret{}
	name := types.NamespacedName{Namespace: s.name.Namespace, Name: resource.KeysCopyName(s.name.Name)}
	switch err := r.Live.Get(ctx, name, secret); {
	case apierrors.IsNotFound(err):
		return nil, false, nil
	case err != nil:
		return nil, false, fmt.Errorf("reading Secret %s: %w", name, err)
	case !metav1.IsControlledBy(secret, s.cluster):
		return nil, true, nil
	}
	return secret, false, nil
}

// backUpKeys writes the gossip key and the admin token to a backup Secret. Running routers use these values. If one of the
// original Secrets is deleted while no operator runs, it must be recreated with the same value.
func (r *Reconciler) backUpKeys(ctx context.Context, s *scope) error {
	m := s.memory
	if len(m.gossip.state.keys) == 0 || m.admin.value == nil {
		return nil // there are no valid keys to back up
	}
	same := func() bool {
		return m.keysBackup.gossip.equal(m.gossip.state) && bytes.Equal(m.keysBackup.token, m.admin.value)
	}
	if same() && s.now.Sub(m.keysBackup.checked) < r.Resync {
		return nil
	}
	existing, taken, err := r.readKeysBackup(ctx, s)
	if err != nil {
		return err
	}
	m.keysBackup = keysBackup{checked: s.now}
	if taken {
		ctrl.LoggerFrom(ctx).Info("cannot keep a copy of the keys: the name of its Secret is taken", "secret", resource.KeysCopyName(s.name.Name))
		m.keysBackup.gossip, m.keysBackup.token = m.gossip.state, m.admin.value
		return nil
	}
	if existing != nil {
		m.keysBackup.token = existing.Data[resource.AdminToken]
		m.keysBackup.gossip, _ = readGossipKey(existing)
		if same() && resource.HasCommonMetadata(existing, s.cluster) {
			return nil
		}
	}
	desired := resource.KeysCopy(s.cluster, v1alpha1.FormatKeys(m.gossip.state.keys), m.admin.value, m.gossip.state.annotations())
	if err := r.Client.Apply(ctx, desired, client.FieldOwner(kubeapi.FieldOwner), client.ForceOwnership); err != nil {
		m.keysBackup.checked = time.Time{}
		return fmt.Errorf("applying Secret %s/%s: %w", s.name.Namespace, *desired.Name, err)
	}
	m.keysBackup.gossip, m.keysBackup.token = m.gossip.state, m.admin.value
	return nil
}
