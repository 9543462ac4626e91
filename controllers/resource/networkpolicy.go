package resource

import (
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	metav1ac "k8s.io/client-go/applyconfigurations/meta/v1"
	networkingv1ac "k8s.io/client-go/applyconfigurations/networking/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/kubeapi"
)

// operatorPodLabels are two alternative label sets that select the operator's pods. The name label differs if the chart is
// a subchart with an alias. docs/security.md names both, so other pods may rely on either.
var operatorPodLabels = []map[string]string{{"app.kubernetes.io/name": "wamp-operator"}, {LabelOperator: "true"}}

// WantsNetworkPolicy reports whether the operator should create a NetworkPolicy for cluster.
func WantsNetworkPolicy(cluster *v1alpha1.WampCluster) bool {
	return cluster.Spec.NetworkPolicy.Mode != v1alpha1.NetworkPolicyNone
}

// NetworkPolicy returns the ingress policy for the router pods. The gossip and link ports admit only the cluster's routers.
// The admin port admits the operator and metrics scrapers, and the client port admits WAMP clients. The kubelet's probes
// need no rule, because a NetworkPolicy never blocks a pod's own node. Egress is not restricted here: spec.egress lists host
// names, which a NetworkPolicy cannot express, so the routers enforce it.
//
// The rules for Istio's ambient mode are added only if the pods' labels enroll them in that mesh. These rules contain an
// IPv6 block, which makes some network plugins ignore the whole policy.
func NetworkPolicy(cluster *v1alpha1.WampCluster) *networkingv1ac.NetworkPolicyApplyConfiguration {
	routers := networkingv1ac.NetworkPolicyPeer().
		WithPodSelector(metav1ac.LabelSelector().WithMatchLabels(Selector(cluster.Name)))
	var operator []*networkingv1ac.NetworkPolicyPeerApplyConfiguration
	for _, labels := range operatorPodLabels {
		operator = append(operator, networkingv1ac.NetworkPolicyPeer().
			WithNamespaceSelector(metav1ac.LabelSelector()).
			WithPodSelector(metav1ac.LabelSelector().WithMatchLabels(labels)))
	}

	monitoring := peers(cluster.Spec.NetworkPolicy.Monitoring)
	if len(monitoring) == 0 { // by default, admit all pods but no external addresses
		monitoring = append(monitoring, networkingv1ac.NetworkPolicyPeer().WithNamespaceSelector(metav1ac.LabelSelector()))
	}
	clients := networkingv1ac.NetworkPolicyIngressRule().
		WithPorts(policyPort(corev1.ProtocolTCP, ClientPort(cluster)))
	// A rule without peers admits all sources.
	clients.WithFrom(peers(cluster.Spec.NetworkPolicy.Clients)...)

	admin := networkingv1ac.NetworkPolicyIngressRule().
		WithPorts(policyPort(corev1.ProtocolTCP, PortAdmin)).
		WithFrom(operator...).
		WithFrom(monitoring...)
	var mesh []*networkingv1ac.NetworkPolicyIngressRuleApplyConfiguration
	if SelectsAmbient(nil, objectLabels(cluster, cluster.Spec.Pod.Labels)) {
		admin.WithFrom(ambientProbes()...)
		mesh = append(mesh, ambientTunnel(cluster, append(operator, routers)))
	}

	return networkingv1ac.NetworkPolicy(NetworkPolicyName(cluster.Name), cluster.Namespace).
		WithLabels(objectLabels(cluster, nil)).
		WithAnnotations(objectAnnotations(cluster)).
		WithOwnerReferences(ownerReference(cluster)).
		WithSpec(networkingv1ac.NetworkPolicySpec().
			WithPodSelector(metav1ac.LabelSelector().WithMatchLabels(Selector(cluster.Name))).
			WithPolicyTypes(networkingv1.PolicyTypeIngress).
			WithIngress(
				networkingv1ac.NetworkPolicyIngressRule().
					WithPorts(
						policyPort(corev1.ProtocolTCP, PortGossip),
						policyPort(corev1.ProtocolUDP, PortGossip),
						policyPort(corev1.ProtocolTCP, PortLinks)).
					WithFrom(routers),
				admin,
				clients,
			).
			WithIngress(mesh...))
}

// portHBONE is the port of a pod to which Istio's ambient mode tunnels all TCP connections from the mesh.
const portHBONE = 15008

// ambientTunnel returns the ingress rule for the HBONE tunnel port of Istio's ambient mode. A NetworkPolicy cannot see the
// destination port inside the tunnel, so one rule covers all ports. If spec.networkPolicy.clients is set, the rule admits
// only the operator and the routers (own), and the clients and monitoring peers in the spec. That also restricts the admin
// port, which otherwise admits all pods by default.
func ambientTunnel(cluster *v1alpha1.WampCluster, own []*networkingv1ac.NetworkPolicyPeerApplyConfiguration) *networkingv1ac.NetworkPolicyIngressRuleApplyConfiguration {
	rule := networkingv1ac.NetworkPolicyIngressRule().WithPorts(policyPort(corev1.ProtocolTCP, portHBONE))
	shape := cluster.Spec.NetworkPolicy
	if len(shape.Clients) == 0 {
		return rule
	}
	return rule.WithFrom(own...).WithFrom(peers(shape.Clients)...).WithFrom(peers(shape.Monitoring)...)
}

// ambientProbes returns the source addresses that the kubelet's probes have in Istio's ambient mode, instead of the node's
// address.
func ambientProbes() []*networkingv1ac.NetworkPolicyPeerApplyConfiguration {
	return peers([]networkingv1.NetworkPolicyPeer{
		{IPBlock: &networkingv1.IPBlock{CIDR: "169.254.7.127/32"}},
		{IPBlock: &networkingv1.IPBlock{CIDR: "fd16:9254:7127:1337:ffff:ffff:ffff:ffff/128"}},
	})
}

// peers converts NetworkPolicyPeers to their apply configurations.
func peers(in []networkingv1.NetworkPolicyPeer) []*networkingv1ac.NetworkPolicyPeerApplyConfiguration {
	out := make([]*networkingv1ac.NetworkPolicyPeerApplyConfiguration, 0, len(in))
	for i := range in {
		out = append(out, kubeapi.Convert[networkingv1ac.NetworkPolicyPeerApplyConfiguration](in[i]))
	}
	return out
}

func policyPort(protocol corev1.Protocol, port int32) *networkingv1ac.NetworkPolicyPortApplyConfiguration {
	return networkingv1ac.NetworkPolicyPort().WithProtocol(protocol).WithPort(intstr.FromInt32(port))
}
