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
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// credential is the value that the operator last read from or wrote to one of its own Secrets. These Secrets are not in the
// informer cache. They are read from the API server once per resync interval, and after a change.
type credential struct {
	value   []byte
	checked time.Time
}

// expireOwnSecrets makes this reconcile read the operator's own Secrets again if one of them, or the spec, has changed.
func (s *scope) expireOwnSecrets() {
	if s.memory.ownSecretsChanged.Swap(false) {
		s.memory.gossip.checked, s.memory.admin.checked, s.memory.credentials.checked = time.Time{}, time.Time{}, time.Time{}
	}
	if s.memory.secretsGeneration != s.cluster.Generation {
		s.memory.secretsGeneration = s.cluster.Generation
		s.memory.gossip.checked = time.Time{}
		s.memory.admin.checked = time.Time{}
		s.memory.credentials.checked = time.Time{}
		s.memory.keysBackup.checked = time.Time{}
	}
}

// ensureAdminSecret ensures that the Secret with the token for the routers' admin port exists. A deleted Secret is recreated
// with the same token, so that running routers and new routers accept the same token.
func (r *Reconciler) ensureAdminSecret(ctx context.Context, s *scope) error {
	token := &s.memory.admin
	if token.value != nil && s.now.Sub(token.checked) < r.Resync {
		return nil
	}
	secret := &corev1.Secret{}
	name := types.NamespacedName{Namespace: s.name.Namespace, Name: resource.AdminSecretName(s.name.Name)}
	err := r.Live.Get(ctx, name, secret)
	switch {
	case err == nil && !metav1.IsControlledBy(secret, s.cluster):
		return nameTaken(secret, s.cluster)
	case err == nil && len(secret.Data[resource.AdminToken]) > 0:
		token.value = secret.Data[resource.AdminToken]
		if resource.HasCommonMetadata(secret, s.cluster) {
			token.checked = s.now
			return nil
		}
	case err != nil && !apierrors.IsNotFound(err):
		return fmt.Errorf("reading Secret %s: %w", name, err)
	}
	value := token.value
	if value == nil {
		backup, _, err := r.readKeysBackup(ctx, s)
		if err != nil {
			return err
		}
		if backup != nil {
			value = backup.Data[resource.AdminToken]
		}
	}
	if len(value) == 0 {
		value = resource.NewAdminToken()
	}
	if err := r.Client.Apply(ctx, resource.AdminSecret(s.cluster, value), client.FieldOwner(kubeapi.FieldOwner), client.ForceOwnership); err != nil {
		return fmt.Errorf("applying Secret %s: %w", name, err)
	}
	*token = credential{value: value, checked: s.now}
	ctrl.LoggerFrom(ctx).Info("applied a Secret", "secret", name.Name)
	return nil
}

// restoreCredentials reads the credentials Secret once after the operator starts, to reuse its salt and its values. If there
// is no salt, it generates one.
func (r *Reconciler) restoreCredentials(ctx context.Context, s *scope) error {
	m := s.memory
	if m.salt != "" {
		return nil
	}
	secret := &corev1.Secret{}
	name := types.NamespacedName{Namespace: s.name.Namespace, Name: resource.CredentialsName(s.name.Name)}
	switch err := r.Live.Get(ctx, name, secret); {
	case err == nil && s.owns(secret):
		m.previousCredentials = secret.Data[resource.CredentialsFile]
		m.salt = snapshot.SaltOf(m.previousCredentials)
		m.secrets.restore(snapshot.PublishedSecrets(m.previousCredentials))
		m.issuerKeys = snapshot.PublishedIssuerKeys(m.previousCredentials)
	case err != nil && !apierrors.IsNotFound(err):
		return fmt.Errorf("reading Secret %s: %w", name, err)
	}
	if m.salt == "" {
		m.salt = snapshot.NewSalt()
	}
	return nil
}

// publishCredentials writes the credentials of the compiled snapshot to the Secret that the router pods mount.
func (r *Reconciler) publishCredentials(ctx context.Context, s *scope) error {
	published, want := &s.memory.credentials, s.memory.compiled.Credentials
	if bytes.Equal(published.value, want) && s.now.Sub(published.checked) < r.Resync {
		return nil
	}
	secret := &corev1.Secret{}
	name := types.NamespacedName{Namespace: s.name.Namespace, Name: resource.CredentialsName(s.name.Name)}
	switch err := r.Live.Get(ctx, name, secret); {
	case err == nil && !metav1.IsControlledBy(secret, s.cluster):
		return nameTaken(secret, s.cluster)
	case err == nil && bytes.Equal(secret.Data[resource.CredentialsFile], want) && resource.HasCommonMetadata(secret, s.cluster):
		*published = credential{value: want, checked: s.now}
		return nil
	case err != nil && !apierrors.IsNotFound(err):
		return fmt.Errorf("reading Secret %s: %w", name, err)
	}
	published.checked = time.Time{} // a write that returns an error may still have been stored
	desired := resource.CredentialsSecret(s.cluster, want)
	if err := r.Client.Apply(ctx, desired, client.FieldOwner(kubeapi.FieldOwner), client.ForceOwnership); err != nil {
		return fmt.Errorf("applying Secret %s: %w", name, err)
	}
	*published = credential{value: want, checked: s.now}
	ctrl.LoggerFrom(ctx).Info("credentials published", "secret", name.Name, "bytes", len(want))
	return nil
}

func nameTaken(secret *corev1.Secret, cluster *v1alpha1.WampCluster) error {
	taken := &kubeapi.NameTakenError{Kind: "Secret", Name: client.ObjectKeyFromObject(secret)}
	if controller := metav1.GetControllerOf(secret); controller != nil {
		taken.Owner = controller.Kind + " " + controller.Name
		taken.Collected = controller.Kind == v1alpha1.KindWampCluster && controller.Name == cluster.Name
	}
	return taken
}
