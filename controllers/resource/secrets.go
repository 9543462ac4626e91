package resource

import (
	"crypto/rand"
	"encoding/hex"

	corev1 "k8s.io/api/core/v1"
	corev1ac "k8s.io/client-go/applyconfigurations/core/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// The data keys of the gossip Secret and the admin Secret. They are also the file names in the pod.
const (
	GossipKey  = "key"
	AdminToken = "token"
)

// NewGossipKey returns a key of 32 random bytes.
func NewGossipKey() []byte { return randomBytes() }

// NewAdminToken returns a random bearer token of 256 bits, in hex.
func NewAdminToken() []byte {
	return []byte(hex.EncodeToString(randomBytes()))
}

func randomBytes() []byte {
	b := make([]byte, 32)
	rand.Read(b) // never fails: crypto/rand ends the program instead
	return b
}

// GossipSecret returns the Secret with the keys that encrypt the traffic between routers. keys must be in the format of
// v1alpha1.FormatKeys. Annotations with empty values are omitted.
func GossipSecret(cluster *v1alpha1.WampCluster, keys []byte, annotations map[string]string) *corev1ac.SecretApplyConfiguration {
	return annotated(secret(cluster, GossipSecretName(cluster.Name), GossipKey, keys), annotations)
}

// KeysCopy returns the backup Secret for the gossip keys and the admin token. A starting operator uses it to restore a
// deleted GossipSecret or AdminSecret. No pod mounts it.
func KeysCopy(cluster *v1alpha1.WampCluster, keys, token []byte, annotations map[string]string) *corev1ac.SecretApplyConfiguration {
	return annotated(secret(cluster, KeysCopyName(cluster.Name), GossipKey, keys), annotations).
		WithData(map[string][]byte{AdminToken: token})
}

func annotated(secret *corev1ac.SecretApplyConfiguration, annotations map[string]string) *corev1ac.SecretApplyConfiguration {
	for name, value := range annotations {
		if value != "" {
			secret.WithAnnotations(map[string]string{name: value})
		}
	}
	return secret
}

// AdminSecret returns the Secret with the token with which the operator reads the routers' state.
func AdminSecret(cluster *v1alpha1.WampCluster, token []byte) *corev1ac.SecretApplyConfiguration {
	return secret(cluster, AdminSecretName(cluster.Name), AdminToken, token)
}

// CredentialsSecret returns the Secret that delivers credentials to the routers. content holds only the Secret values that
// the served objects refer to.
func CredentialsSecret(cluster *v1alpha1.WampCluster, content []byte) *corev1ac.SecretApplyConfiguration {
	return secret(cluster, CredentialsName(cluster.Name), CredentialsFile, content)
}

func secret(cluster *v1alpha1.WampCluster, name, key string, value []byte) *corev1ac.SecretApplyConfiguration {
	return corev1ac.Secret(name, cluster.Namespace).
		WithLabels(objectLabels(cluster, nil)).
		WithAnnotations(objectAnnotations(cluster)).
		WithOwnerReferences(ownerReference(cluster)).
		WithType(corev1.SecretTypeOpaque).
		WithData(map[string][]byte{key: value})
}
