package resource

import (
	"cmp"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	corev1ac "k8s.io/client-go/applyconfigurations/core/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// ClientService returns the Service to which WAMP clients connect. It selects all routers, because any router can serve any
// client.
func ClientService(cluster *v1alpha1.WampCluster) *corev1ac.ServiceApplyConfiguration {
	port := servicePortOf(PortNameClient, corev1.ProtocolTCP, ServicePort(cluster)).
		WithTargetPort(intstr.FromString(PortNameClient))
	if nodePort := cluster.Spec.Service.NodePort; nodePort != 0 {
		port.WithNodePort(nodePort)
	}
	if protocol := cluster.Spec.Service.AppProtocol; protocol != "" {
		port.WithAppProtocol(protocol)
	}
	spec := corev1ac.ServiceSpec().
		WithType(serviceType(cluster)).
		WithSelector(Selector(cluster.Name)).
		WithPorts(port)
	shape := cluster.Spec.Service
	if shape.SessionAffinity != "" {
		spec.WithSessionAffinity(shape.SessionAffinity)
	}
	if shape.ExternalTrafficPolicy != "" {
		spec.WithExternalTrafficPolicy(shape.ExternalTrafficPolicy)
	}
	if shape.LoadBalancerClass != "" {
		spec.WithLoadBalancerClass(shape.LoadBalancerClass)
	}
	if shape.TrafficDistribution != "" {
		spec.WithTrafficDistribution(shape.TrafficDistribution)
	}
	spec.WithLoadBalancerSourceRanges(shape.LoadBalancerSourceRanges...)
	return withFamilies(corev1ac.Service(ClientServiceName(cluster.Name), cluster.Namespace).
		WithLabels(serviceLabels(cluster)).
		WithAnnotations(objectAnnotations(cluster)).
		WithAnnotations(cluster.Spec.Service.Annotations).
		WithOwnerReferences(ownerReference(cluster)).
		WithSpec(spec), cluster)
}

// withFamilies sets the IP families and the family policy of service from the WampCluster's spec. Without families in the
// spec, the Kubernetes cluster's default family applies. The policy is always set, because a dual-stack Service would
// otherwise keep both families after they are removed from the spec.
func withFamilies(service *corev1ac.ServiceApplyConfiguration, cluster *v1alpha1.WampCluster) *corev1ac.ServiceApplyConfiguration {
	spec, families := service.Spec, cluster.Spec.Service.IPFamilies
	spec.WithIPFamilyPolicy(cmp.Or(cluster.Spec.Service.IPFamilyPolicy, corev1.IPFamilyPolicySingleStack))
	if len(families) > 0 {
		spec.WithIPFamilies(families...)
		service.WithAnnotations(map[string]string{AnnotationFamilies: fmt.Sprint(families)})
	}
	return service
}

func servicePortOf(name string, protocol corev1.Protocol, port int32) *corev1ac.ServicePortApplyConfiguration {
	return corev1ac.ServicePort().
		WithName(name).
		WithProtocol(protocol).
		WithPort(port).
		WithTargetPort(intstr.FromInt32(port))
}
