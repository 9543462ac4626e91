package resource

import (
	"fmt"
	"slices"
	"testing"

	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// rule returns the ingress rule for a port. It fails the test unless exactly one rule has that port.
func rule(t *testing.T, policy networkingv1.NetworkPolicy, port int32) networkingv1.NetworkPolicyIngressRule {
	t.Helper()
	var found []networkingv1.NetworkPolicyIngressRule
	for _, r := range policy.Spec.Ingress {
		if slices.ContainsFunc(r.Ports, func(p networkingv1.NetworkPolicyPort) bool { return *p.Port == intstr.FromInt32(port) }) {
			found = append(found, r)
		}
	}
	if len(found) != 1 {
		t.Fatalf("port %d appears in %d rules, want 1", port, len(found))
	}
	return found[0]
}

// The gossip and link ports are open only to routers of the same cluster. Ports that the policy does not name are closed.
func TestNetworkPolicyKeepsTheClusterToItself(t *testing.T) {
	policy := as[networkingv1.NetworkPolicy](t, NetworkPolicy(demo()))
	if policy.Name != "demo-router" || len(policy.Spec.PolicyTypes) != 1 || policy.Spec.PolicyTypes[0] != networkingv1.PolicyTypeIngress {
		t.Fatalf("NetworkPolicy = %s %+v, want demo-router for ingress only", policy.Name, policy.Spec)
	}
	if s := policy.Spec.PodSelector.MatchLabels; s[LabelCluster] != "demo" || s["app.kubernetes.io/name"] != routerName {
		t.Errorf("pod selector = %v, want the routers of demo", s)
	}
	for _, port := range []int32{PortGossip, PortLinks} {
		from := rule(t, policy, port).From
		if len(from) != 1 || from[0].NamespaceSelector != nil || from[0].IPBlock != nil || from[0].PodSelector.MatchLabels[LabelCluster] != "demo" {
			t.Errorf("port %d is open to %+v, want only the pods of demo in its namespace", port, from)
		}
	}
	var ports []string
	for _, r := range policy.Spec.Ingress {
		for _, p := range r.Ports {
			ports = append(ports, fmt.Sprintf("%s %s", *p.Protocol, p.Port))
		}
	}
	slices.Sort(ports)
	if want := []string{"TCP 7946", "TCP 7947", "TCP 8080", "TCP 9090", "UDP 7946"}; !slices.Equal(ports, want) {
		t.Errorf("ports %v, want %v", ports, want)
	}
}

// By default, every pod may read the metrics, and the client port is open to all sources.
func TestNetworkPolicyDefaults(t *testing.T) {
	cluster := demo()
	cluster.Spec.Listener.Port = 9000
	policy := as[networkingv1.NetworkPolicy](t, NetworkPolicy(cluster))
	admin := rule(t, policy, PortAdmin).From
	if len(admin) != 3 || admin[2].NamespaceSelector == nil || len(admin[2].NamespaceSelector.MatchLabels) > 0 || admin[2].PodSelector != nil {
		t.Errorf("the admin port is open to %+v, want the operator and all pods", admin)
	}
	if clients := rule(t, policy, 9000); clients.From != nil {
		t.Errorf("the client port is open only to %+v, want all sources", clients.From)
	}
}

// The peers in the spec are copied unchanged, and the operator can always reach the admin port.
func TestNetworkPolicyPeers(t *testing.T) {
	clients := []networkingv1.NetworkPolicyPeer{
		{IPBlock: &networkingv1.IPBlock{CIDR: "10.0.0.0/8", Except: []string{"10.1.0.0/16"}}},
		{NamespaceSelector: &metav1.LabelSelector{}, PodSelector: &metav1.LabelSelector{
			MatchExpressions: []metav1.LabelSelectorRequirement{{Key: "wamp", Operator: metav1.LabelSelectorOpExists}}}},
	}
	monitoring := []networkingv1.NetworkPolicyPeer{{NamespaceSelector: &metav1.LabelSelector{MatchLabels: map[string]string{"team": "sre"}}}}
	cluster := demo()
	cluster.Spec.NetworkPolicy = v1alpha1.NetworkPolicyShape{Clients: clients, Monitoring: monitoring}
	policy := as[networkingv1.NetworkPolicy](t, NetworkPolicy(cluster))
	if got := rule(t, policy, 8080).From; toJSON(t, got) != toJSON(t, clients) {
		t.Errorf("peers of the client port = %s, want %s", toJSON(t, got), toJSON(t, clients))
	}
	admin := rule(t, policy, PortAdmin).From
	if toJSON(t, admin[2:3]) != toJSON(t, monitoring) {
		t.Errorf("monitoring peers = %s, want %s", toJSON(t, admin[2:]), toJSON(t, monitoring))
	}
	if admin[0].NamespaceSelector == nil || admin[0].PodSelector.MatchLabels["app.kubernetes.io/name"] != "wamp-operator" {
		t.Errorf("first peer of the admin port = %s, want the pods named wamp-operator", toJSON(t, admin[0]))
	}
	if admin[1].NamespaceSelector == nil || admin[1].PodSelector.MatchLabels[LabelOperator] != "true" {
		t.Errorf("second peer of the admin port = %s, want the pods with the operator's label", toJSON(t, admin[1]))
	}
}

func TestNetworkPolicyMode(t *testing.T) {
	cluster := demo()
	if !WantsNetworkPolicy(cluster) {
		t.Error("WantsNetworkPolicy = false by default, want true")
	}
	cluster.Spec.NetworkPolicy.Mode = v1alpha1.NetworkPolicyNone
	if WantsNetworkPolicy(cluster) {
		t.Error("WantsNetworkPolicy = true with mode None, want false")
	}
}

// In Istio's ambient mode probes come from a link-local address, and connections through a tunnel. The tunnel must not
// admit pods that spec.networkPolicy.clients keeps out.
func TestNetworkPolicyInAmbientMode(t *testing.T) {
	cluster := demo()
	cluster.Spec.Pod.Labels = map[string]string{"istio.io/dataplane-mode": "ambient"}
	policy := as[networkingv1.NetworkPolicy](t, NetworkPolicy(cluster))
	if from := rule(t, policy, portHBONE).From; from != nil {
		t.Errorf("without a list of clients the tunnel is open only to %s, want all sources", toJSON(t, from))
	}
	probes := func(p networkingv1.NetworkPolicyPeer) bool {
		return p.IPBlock != nil && p.IPBlock.CIDR == "169.254.7.127/32"
	}
	if !slices.ContainsFunc(rule(t, policy, PortAdmin).From, probes) {
		t.Error("the admin port is closed to probes")
	}

	cluster.Spec.NetworkPolicy.Clients = []networkingv1.NetworkPolicyPeer{{PodSelector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": "shop"}}}}
	policy = as[networkingv1.NetworkPolicy](t, NetworkPolicy(cluster))
	want := slices.Concat(rule(t, policy, PortAdmin).From[:2], rule(t, policy, PortLinks).From, cluster.Spec.NetworkPolicy.Clients)
	if got := rule(t, policy, portHBONE).From; toJSON(t, got) != toJSON(t, want) {
		t.Errorf("the tunnel is open to %s, want operator, routers and clients", toJSON(t, got))
	}
}
