package resource

import (
	"cmp"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// The headless Service publishes unready pods, because a router joins the others before it is ready.
func TestHeadlessService(t *testing.T) {
	s := as[corev1.Service](t, HeadlessService(demo()))
	if s.Name != "demo-headless" || s.Spec.ClusterIP != corev1.ClusterIPNone || !s.Spec.PublishNotReadyAddresses {
		t.Errorf("Service = %s %+v, want demo-headless without a cluster IP and with unready pods", s.Name, s.Spec)
	}
	ports := map[string]corev1.ServicePort{}
	for _, p := range s.Spec.Ports {
		ports[p.Name] = p
	}
	if ports[PortNameGossipUDP].Protocol != corev1.ProtocolUDP || ports[PortNameGossipUDP].Port != PortGossip || ports[PortNameLinks].Port != PortLinks {
		t.Errorf("ports = %+v, want the UDP gossip port and the link port", s.Spec.Ports)
	}
}

// The peers Service includes unready routers and has no session affinity, so each join attempt can reach a different router.
func TestPeersService(t *testing.T) {
	s := as[corev1.Service](t, PeersService(demo()))
	if s.Name != "demo-peers" || s.Spec.ClusterIP == corev1.ClusterIPNone || !s.Spec.PublishNotReadyAddresses || s.Spec.SessionAffinity != "" {
		t.Errorf("Service = %s %+v, want demo-peers with a cluster IP, unready pods and no session affinity", s.Name, s.Spec)
	}
	if len(s.Spec.Ports) != 1 || s.Spec.Ports[0].Port != PortGossip || s.Spec.Ports[0].Protocol != corev1.ProtocolTCP {
		t.Errorf("ports = %+v, want only the TCP gossip port", s.Spec.Ports)
	}
}

func TestClientService(t *testing.T) {
	s := as[corev1.Service](t, ClientService(demo()))
	if s.Name != "demo" || s.Spec.Type != corev1.ServiceTypeClusterIP || len(s.Spec.Ports) != 1 {
		t.Fatalf("Service = %s %+v, want demo of type ClusterIP with one port", s.Name, s.Spec)
	}
	if p := s.Spec.Ports[0]; p.Port != 8080 || p.TargetPort.StrVal != PortNameClient || p.NodePort != 0 || p.AppProtocol != nil {
		t.Errorf("port = %+v, want 8080 for the client port, without nodePort or appProtocol", p)
	}
	if s.Spec.PublishNotReadyAddresses {
		t.Error("clients are sent to routers that are not ready")
	}

	cluster := demo()
	cluster.Spec.Service = v1alpha1.ServiceShape{Type: corev1.ServiceTypeNodePort, Port: 80, NodePort: 30080, AppProtocol: "kubernetes.io/ws", Annotations: map[string]string{"a": "b"},
		SessionAffinity: corev1.ServiceAffinityClientIP}
	s = as[corev1.Service](t, ClientService(cluster))
	if p := s.Spec.Ports[0]; p.Port != 80 || p.NodePort != 30080 || *p.AppProtocol != "kubernetes.io/ws" || s.Spec.Type != corev1.ServiceTypeNodePort || s.Annotations["a"] != "b" ||
		s.Spec.SessionAffinity != corev1.ServiceAffinityClientIP {
		t.Errorf("Service = %+v, want the type, ports, appProtocol, annotation and affinity of spec.service", s)
	}
}

// Load balancer settings apply only to the client Service.
func TestServiceForLoadBalancers(t *testing.T) {
	cluster := demo()
	cluster.Spec.Service = v1alpha1.ServiceShape{Type: corev1.ServiceTypeLoadBalancer,
		ExternalTrafficPolicy: corev1.ServiceExternalTrafficPolicyLocal, LoadBalancerClass: "example.com/internal"}
	s := as[corev1.Service](t, ClientService(cluster))
	if s.Spec.ExternalTrafficPolicy != corev1.ServiceExternalTrafficPolicyLocal || *s.Spec.LoadBalancerClass != "example.com/internal" {
		t.Errorf("client Service = %+v, want the traffic policy Local and the class example.com/internal", s.Spec)
	}
	if h := as[corev1.Service](t, HeadlessService(cluster)); h.Spec.ExternalTrafficPolicy != "" || h.Spec.LoadBalancerClass != nil {
		t.Errorf("headless Service = %+v, want no load balancer settings", h.Spec)
	}
}

// All Services have the same IP families. The default is a single stack with the Kubernetes cluster's primary family.
func TestServiceFamilies(t *testing.T) {
	cluster := demo()
	for range 2 {
		for _, s := range []corev1.Service{as[corev1.Service](t, ClientService(cluster)), as[corev1.Service](t, HeadlessService(cluster)), as[corev1.Service](t, PeersService(cluster))} {
			want := cluster.Spec.Service
			if policy := cmp.Or(want.IPFamilyPolicy, corev1.IPFamilyPolicySingleStack); *s.Spec.IPFamilyPolicy != policy {
				t.Errorf("%s: policy %v, want %q", s.Name, *s.Spec.IPFamilyPolicy, policy)
			}
			if !slices.Equal(s.Spec.IPFamilies, want.IPFamilies) {
				t.Errorf("%s: families %v, want %v", s.Name, s.Spec.IPFamilies, want.IPFamilies)
			}
		}
		cluster.Spec.Service.IPFamilyPolicy = corev1.IPFamilyPolicyPreferDualStack
		cluster.Spec.Service.IPFamilies = []corev1.IPFamily{corev1.IPv6Protocol, corev1.IPv4Protocol}
	}
}

// Kubernetes copies a Service's labels to its endpoints, which a restore into another namespace must not bring along. The
// override that includes the routers' ConfigMap in backups does not apply.
func TestBackupsSkipEveryService(t *testing.T) {
	overridden := demo()
	overridden.Spec.CommonMetadata = &v1alpha1.CommonMetadata{Labels: map[string]string{"velero.io/exclude-from-backup": "false"}}
	for _, cluster := range []*v1alpha1.WampCluster{demo(), overridden} {
		for _, service := range []any{ClientService(cluster), HeadlessService(cluster), PeersService(cluster)} {
			got := as[corev1.Service](t, service)
			if got.Labels["velero.io/exclude-from-backup"] != "true" {
				t.Errorf("Service %s has the labels %v, want velero.io/exclude-from-backup=true", got.Name, got.Labels)
			}
		}
	}
}
