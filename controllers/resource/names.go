package resource

import (
	"strconv"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	metav1ac "k8s.io/client-go/applyconfigurations/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// Labels and annotations that the operator sets or selects by.
const (
	// LabelCluster holds the name of the WampCluster, on every object that the WampCluster owns.
	LabelCluster = "wamp-operator.io/cluster"
	// LabelOperator marks the operator's own pods, so that the routers' NetworkPolicy can select them.
	LabelOperator = "wamp-operator.io/operator"
	// LabelManagedBy marks the objects that the operator has created.
	LabelManagedBy = "app.kubernetes.io/managed-by"
	// AnnotationSnapshot holds the hash of a snapshot. The operator writes it to running pods, not to their template.
	// Changing a pod makes the kubelet refresh its ConfigMap volumes at once instead of after about a minute.
	AnnotationSnapshot = "wamp-operator.io/snapshot"
	// AnnotationKeys is written to a pod to make the kubelet refresh the mounted gossip keys at once.
	AnnotationKeys = "wamp-operator.io/gossip-keys"
	// AnnotationListener is written to a pod to make the kubelet refresh the listener's certificate and client CA at once.
	AnnotationListener = "wamp-operator.io/listener-secrets"
	// AnnotationPeers is written to a pod to make the kubelet refresh peers.yaml at once.
	AnnotationPeers = "wamp-operator.io/peers"
	// AnnotationFamilies records on a Service the spec.service.ipFamilies with which it was applied.
	AnnotationFamilies = "wamp-operator.io/ip-families"
	// These annotations of the gossip key's Secret store the progress of a key rotation, which a user requests by annotating
	// the WampCluster. AnnotationKeyRequest holds the value of the user's annotation for the current rotation, and
	// AnnotationKeyDone that for the last completed one. AnnotationKeyNext is the fingerprint of the new key.
	AnnotationKeyRequest = "wamp-operator.io/key-request"
	AnnotationKeyNext    = "wamp-operator.io/key-next"
	AnnotationKeyDone    = "wamp-operator.io/key-done"
	// AnnotationConfig holds the hash of router.yaml in the pod template, so that a changed configuration restarts the
	// routers.
	AnnotationConfig = "wamp-operator.io/config"

	managedBy  = "wamp-operator"
	routerName = "wamp-router"
)

// Ports of a router pod, with the names that they have in pods and Services.
const (
	PortAdmin  = 9090
	PortGossip = 7946
	PortLinks  = 7947

	PortNameClient    = "wamp"
	PortNameAdmin     = "admin"
	PortNameGossip    = "gossip"
	PortNameGossipUDP = "gossip-udp"
	PortNameLinks     = "links"
)

// These functions return the names of the objects that the named WampCluster owns. The StatefulSet names its pods
// CLUSTER-ORDINAL.
func StatefulSetName(cluster string) string         { return cluster }
func ClientServiceName(cluster string) string       { return cluster }
func PodDisruptionBudgetName(cluster string) string { return cluster }
func ServiceAccountName(cluster string) string      { return cluster + "-router" }
func NetworkPolicyName(cluster string) string       { return cluster + "-router" }
func PodMonitorName(cluster string) string          { return cluster + "-router" }
func CertificateName(cluster string) string         { return cluster + "-tls" }
func HeadlessServiceName(cluster string) string     { return cluster + "-headless" }
func PeersServiceName(cluster string) string        { return cluster + "-peers" }
func ConfigName(cluster string) string              { return cluster + "-config" }
func CredentialsName(cluster string) string         { return cluster + "-credentials" }
func GossipSecretName(cluster string) string        { return cluster + "-gossip" }
func AdminSecretName(cluster string) string         { return cluster + "-admin" }
func KeysCopyName(cluster string) string            { return cluster + "-keys-copy" }

// ServiceNames returns the names of all Services of a cluster.
func ServiceNames(cluster string) []string {
	return []string{PeersServiceName(cluster), HeadlessServiceName(cluster), ClientServiceName(cluster)}
}

// SnapshotName returns the name of the ConfigMap that holds the given part of a cluster's snapshot.
func SnapshotName(cluster string, part int) string {
	if part == 0 {
		return cluster + "-snapshot"
	}
	return cluster + "-snapshot-" + strconv.Itoa(part)
}

// Selector returns the labels by which a cluster's router pods are found.
func Selector(cluster string) map[string]string {
	return map[string]string{
		"app.kubernetes.io/name": routerName,
		LabelCluster:             cluster,
	}
}

// Labels returns the labels of every owned object.
func Labels(cluster string) map[string]string {
	return map[string]string{
		"app.kubernetes.io/name":      routerName,
		"app.kubernetes.io/instance":  cluster,
		"app.kubernetes.io/component": "router",
		LabelManagedBy:                managedBy,
		LabelCluster:                  cluster,
	}
}

// OperatorLabels returns the labels of objects that belong to the operator and to no cluster.
func OperatorLabels() map[string]string {
	return map[string]string{"app.kubernetes.io/name": managedBy, "app.kubernetes.io/component": "operator", LabelManagedBy: managedBy}
}

// ManagedSelector selects the objects that the operator has created, for any WampCluster. The manager's cache uses it as a
// filter.
func ManagedSelector() labels.Selector {
	return labels.SelectorFromSet(labels.Set{LabelManagedBy: managedBy})
}

// ownerReference returns the controller reference to cluster, so that owned objects are garbage collected with it.
// blockOwnerDeletion is false, so that the WampCluster's deletion never waits for them.
func ownerReference(cluster *v1alpha1.WampCluster) *metav1ac.OwnerReferenceApplyConfiguration {
	return metav1ac.OwnerReference().
		WithAPIVersion(v1alpha1.GroupVersion.String()).
		WithKind(v1alpha1.KindWampCluster).
		WithName(cluster.Name).
		WithUID(cluster.UID).
		WithController(true).
		WithBlockOwnerDeletion(false)
}

// ClientPort returns the container port on which routers listen for WAMP clients.
func ClientPort(cluster *v1alpha1.WampCluster) int32 {
	if port := cluster.Spec.Listener.Port; port != 0 {
		return port
	}
	return 8080
}

// ServicePort returns the port of the client Service.
func ServicePort(cluster *v1alpha1.WampCluster) int32 {
	if port := cluster.Spec.Service.Port; port != 0 {
		return port
	}
	return ClientPort(cluster)
}

func serviceType(cluster *v1alpha1.WampCluster) corev1.ServiceType {
	if t := cluster.Spec.Service.Type; t != "" {
		return t
	}
	return corev1.ServiceTypeClusterIP
}
