package resource

import (
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	metav1ac "k8s.io/client-go/applyconfigurations/meta/v1"
	networkingv1ac "k8s.io/client-go/applyconfigurations/networking/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/internal/ambient"
	"github.com/wamp-operator/wamp-operator/controllers/ssa"
)

// operators are the labels of the operator's own pods: by their name, which is another one where the chart is a part of
// another chart under an alias, and by a label that they all have but those of older charts.
var operators = []map[string]string{{"app.kubernetes.io/name": "wamp-operator"}, {LabelOperator: "true"}}

// WantsNetworkPolicy reports whether the cluster has a NetworkPolicy of the operator's.
func WantsNetworkPolicy(cluster *v1alpha1.WampCluster) bool {
	return cluster.Spec.NetworkPolicy.Mode != v1alpha1.NetworkPolicyNone
}

// NetworkPolicy says who may connect to the routers: among themselves they gossip and have links;
// the operator reads their state on the administration port, and whoever collects metrics may reach
// that too; clients have theirs. The probes of the kubelet come from the node, which no
// NetworkPolicy keeps out. What routers connect to is not limited: spec.egress has host names,
// which a NetworkPolicy cannot express, so the routers enforce it.
//
// The rules for Istio's ambient mode are added only if the labels of the router pods enroll them in it. They have an
// IPv6 block, because of which some network plugins ignore the whole policy.
func NetworkPolicy(cluster *v1alpha1.WampCluster) *networkingv1ac.NetworkPolicyApplyConfiguration {
	routers := networkingv1ac.NetworkPolicyPeer().
		WithPodSelector(metav1ac.LabelSelector().WithMatchLabels(Selector(cluster.Name)))
	var operator []*networkingv1ac.NetworkPolicyPeerApplyConfiguration
	for _, labels := range operators {
		operator = append(operator, networkingv1ac.NetworkPolicyPeer().
			WithNamespaceSelector(metav1ac.LabelSelector()).
			WithPodSelector(metav1ac.LabelSelector().WithMatchLabels(labels)))
	}

	monitoring := peers(cluster.Spec.NetworkPolicy.Monitoring)
	if len(monitoring) == 0 { // every pod, and nobody from outside
		monitoring = append(monitoring, networkingv1ac.NetworkPolicyPeer().WithNamespaceSelector(metav1ac.LabelSelector()))
	}
	clients := networkingv1ac.NetworkPolicyIngressRule().
		WithPorts(policyPort(corev1.ProtocolTCP, ClientPort(cluster)))
	// A rule without peers lets everybody in.
	clients.WithFrom(peers(cluster.Spec.NetworkPolicy.Clients)...)

	admin := networkingv1ac.NetworkPolicyIngressRule().
		WithPorts(policyPort(corev1.ProtocolTCP, PortAdmin)).
		WithFrom(operator...).
		WithFrom(monitoring...)
	var mesh []*networkingv1ac.NetworkPolicyIngressRuleApplyConfiguration
	if ambient.Selects(nil, objectLabels(cluster, cluster.Spec.Pod.Labels)) {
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

// ambientTunnel admits the tunnel of Istio's ambient mode. A NetworkPolicy cannot see which port a tunnel leads to, so
// where spec.networkPolicy.clients is set, the tunnel is open only to listed peers, and not to all pods as the admin
// port is by default.
func ambientTunnel(cluster *v1alpha1.WampCluster, own []*networkingv1ac.NetworkPolicyPeerApplyConfiguration) *networkingv1ac.NetworkPolicyIngressRuleApplyConfiguration {
	rule := networkingv1ac.NetworkPolicyIngressRule().WithPorts(policyPort(corev1.ProtocolTCP, portHBONE))
	shape := cluster.Spec.NetworkPolicy
	if len(shape.Clients) == 0 {
		return rule
	}
	return rule.WithFrom(own...).WithFrom(peers(shape.Clients)...).WithFrom(peers(shape.Monitoring)...)
}

// ambientProbes returns the source addresses that Istio's ambient mode gives the kubelet's probes in place of the node's.
func ambientProbes() []*networkingv1ac.NetworkPolicyPeerApplyConfiguration {
	return peers([]networkingv1.NetworkPolicyPeer{
		{IPBlock: &networkingv1.IPBlock{CIDR: "169.254.7.127/32"}},
		{IPBlock: &networkingv1.IPBlock{CIDR: "fd16:9254:7127:1337:ffff:ffff:ffff:ffff/128"}},
	})
}

// peers are those of the spec, as they stand there.
func peers(in []networkingv1.NetworkPolicyPeer) []*networkingv1ac.NetworkPolicyPeerApplyConfiguration {
	out := make([]*networkingv1ac.NetworkPolicyPeerApplyConfiguration, 0, len(in))
	for i := range in {
		out = append(out, ssa.Convert[networkingv1ac.NetworkPolicyPeerApplyConfiguration](in[i]))
	}
	return out
}

func policyPort(protocol corev1.Protocol, port int32) *networkingv1ac.NetworkPolicyPortApplyConfiguration {
	return networkingv1ac.NetworkPolicyPort().WithProtocol(protocol).WithPort(intstr.FromInt32(port))
}
