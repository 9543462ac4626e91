package resource

import (
	corev1 "k8s.io/api/core/v1"
	corev1ac "k8s.io/client-go/applyconfigurations/core/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// appProtocolTCP is the appProtocol of the ports between routers. It keeps Istio from sniffing their traffic for HTTP.
const appProtocolTCP = "tcp"

// HeadlessService returns the Service whose DNS name routers resolve to find each other. It publishes unready addresses,
// because a router becomes ready only after it has joined the others. It has the same IP families as the client Service, so
// routers use IPv6 among themselves if clients do.
func HeadlessService(cluster *v1alpha1.WampCluster) *corev1ac.ServiceApplyConfiguration {
	spec := corev1ac.ServiceSpec().
		WithClusterIP(corev1.ClusterIPNone).
		WithPublishNotReadyAddresses(true).
		WithSelector(Selector(cluster.Name)).
		WithPorts(
			servicePortOf(PortNameGossip, corev1.ProtocolTCP, PortGossip).WithAppProtocol(appProtocolTCP),
			servicePortOf(PortNameGossipUDP, corev1.ProtocolUDP, PortGossip),
			servicePortOf(PortNameLinks, corev1.ProtocolTCP, PortLinks).WithAppProtocol(appProtocolTCP),
			servicePortOf(PortNameAdmin, corev1.ProtocolTCP, PortAdmin),
		)
	return withFamilies(corev1ac.Service(HeadlessServiceName(cluster.Name), cluster.Namespace).
		WithLabels(serviceLabels(cluster)).
		WithAnnotations(objectAnnotations(cluster)).
		WithOwnerReferences(ownerReference(cluster)).
		WithSpec(spec), cluster)
}
