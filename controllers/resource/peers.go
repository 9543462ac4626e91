package resource

import (
	"fmt"
	"net"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	corev1ac "k8s.io/client-go/applyconfigurations/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// PeersService is a second way for routers to find one another, which needs no DNS: its IP address stands in
// their ConfigMap, and leads to any of them, ready or not.
func PeersService(cluster *v1alpha1.WampCluster) *corev1ac.ServiceApplyConfiguration {
	spec := corev1ac.ServiceSpec().
		WithType(corev1.ServiceTypeClusterIP).
		WithPublishNotReadyAddresses(true).
		WithSelector(Selector(cluster.Name)).
		WithPorts(servicePortOf(PortNameGossip, corev1.ProtocolTCP, PortGossip).WithAppProtocol(opaque))
	return withFamilies(corev1ac.Service(PeersServiceName(cluster.Name), cluster.Namespace).
		WithLabels(objectLabels(cluster, nil)).
		WithAnnotations(objectAnnotations(cluster)).
		WithOwnerReferences(ownerReference(cluster)).
		WithSpec(spec), cluster)
}

// RouterPeers is what routers are told of one another: how many there should be, the IP address of the
// PeersService, if it has one, and who serves without waiting for others, if anybody does.
func RouterPeers(cluster *v1alpha1.WampCluster, replicas int32, address, founder string) *v1alpha1.RouterPeers {
	peers := &v1alpha1.RouterPeers{
		TypeMeta:   metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: v1alpha1.KindRouterPeers},
		Replicas:   max(1, replicas),
		NamePrefix: StatefulSetName(cluster.Name) + "-",
		Founder:    founder,
	}
	if address != "" {
		peers.Join = []string{net.JoinHostPort(address, strconv.Itoa(PortGossip))}
	}
	return peers
}

func peersFile(peers *v1alpha1.RouterPeers) string {
	content, err := yaml.Marshal(peers)
	if err != nil {
		panic(fmt.Sprintf("marshalling RouterPeers: %v", err)) // plain strings and numbers
	}
	return string(content)
}
