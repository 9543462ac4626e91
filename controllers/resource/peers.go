package resource

import (
	"fmt"
	"net"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	corev1ac "k8s.io/client-go/applyconfigurations/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// PeersService returns a Service through which routers can find each other without DNS. Its cluster IP is written to their
// ConfigMap, and leads to any router, ready or not.
func PeersService(cluster *v1alpha1.WampCluster) *corev1ac.ServiceApplyConfiguration {
	spec := corev1ac.ServiceSpec().
		WithType(corev1.ServiceTypeClusterIP).
		WithPublishNotReadyAddresses(true).
		WithSelector(Selector(cluster.Name)).
		WithPorts(servicePortOf(PortNameGossip, corev1.ProtocolTCP, PortGossip).WithAppProtocol(appProtocolTCP))
	return withFamilies(corev1ac.Service(PeersServiceName(cluster.Name), cluster.Namespace).
		WithLabels(serviceLabels(cluster)).
		WithAnnotations(objectAnnotations(cluster)).
		WithOwnerReferences(ownerReference(cluster)).
		WithSpec(spec), cluster)
}

// RouterPeers returns the content of peers.yaml. replicas is the number of routers to expect. address is the cluster IP of
// the PeersService, or "". founder is the member that may start without waiting for the others, or "".
func RouterPeers(cluster *v1alpha1.WampCluster, replicas int32, address, founder string) *v1alpha1.RouterPeers {
	peers := &v1alpha1.RouterPeers{
		APIVersion: v1alpha1.GroupVersion.String(), Kind: v1alpha1.KindRouterPeers,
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
		panic(fmt.Sprintf("marshalling RouterPeers: %v", err)) // cannot happen with plain strings and numbers
	}
	return string(content)
}
