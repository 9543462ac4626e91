package convert

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// exposure says from where clients can connect to an endpoint. A higher value means a wider network.
type exposure int

const (
	exposureSocket exposure = iota
	exposureLoopback
	exposurePrivate
	exposurePublic
)

// sharedAddressSpace is not routed on the Internet (RFC 6598). VPNs such as Tailscale use it.
var sharedAddressSpace = netip.MustParsePrefix("100.64.0.0/10")

// exposureOf classifies the bind address of a TCP port. An address that cannot be classified, such as a host name or a
// variable, is treated as private.
func exposureOf(host string) exposure {
	ip, err := netip.ParseAddr(host)
	switch ip = ip.Unmap(); {
	case host == "" || ip.IsUnspecified():
		return exposurePublic
	case host == "localhost" || ip.IsLoopback():
		return exposureLoopback
	case err != nil || ip.IsPrivate() || ip.IsLinkLocalUnicast() || sharedAddressSpace.Contains(ip):
		return exposurePrivate
	}
	return exposurePublic
}

// endpoint is a TCP port or Unix socket on which the old router listened.
type endpoint struct {
	port     int32 // 0 if the endpoint has no fixed port
	exposure exposure
	tls      *value
	// httpOnly is true if the endpoint serves only Crossbar.io's HTTP bridge, and no WAMP clients.
	httpOnly bool
}

// clientCAFiles returns the CA files against which the endpoint verifies client certificates. If there are any, each client
// needs a certificate.
func (e *endpoint) clientCAFiles() []string { return e.tls.stringList("ca_certificates") }

// rank scores an endpoint as the model for the WampCluster's single listener. The most widely reachable endpoint wins. Ties
// go to one that accepts WAMP clients, then to client certificates, then to TLS.
func (e *endpoint) rank() int {
	rank := int(e.exposure)
	for _, has := range []bool{!e.httpOnly, len(e.clientCAFiles()) > 0, e.tls != nil} {
		if rank *= 2; has {
			rank++
		}
	}
	return rank
}

// chosenEndpoint returns the endpoint that becomes the WampCluster's listener, or nil if there are no endpoints.
func (l *listener) chosenEndpoint() *endpoint {
	if len(l.endpoints) == 0 {
		return nil
	}
	return slices.MaxFunc(l.endpoints, func(a, b *endpoint) int { return a.rank() - b.rank() })
}

// isMoreOpenThan reports whether the new listener may accept connections that e did not. If so, the credentials and access
// rights of e must not be carried over. The listener always counts as public: only a NetworkPolicy could restrict it, and
// neither a standalone router nor every Kubernetes network enforces that.
func (l *listener) isMoreOpenThan(e *endpoint) bool {
	return e.exposure < exposurePublic || !l.resembles(e)
}

// resembles reports whether e was as widely reachable as the endpoint that becomes the listener, and required no other client
// certificates.
func (l *listener) resembles(e *endpoint) bool {
	chosen := l.chosenEndpoint()
	return e.exposure == chosen.exposure && (len(e.clientCAFiles()) == 0 || slices.Equal(e.clientCAFiles(), chosen.clientCAFiles()))
}

// setPort sets the listener's port number. If the chosen endpoint was not public, it also restricts the port with a
// NetworkPolicy.
func (l *listener) setPort(o *output, chosen *endpoint) {
	spec := &o.cluster.Spec
	spec.Listener.Port = chosen.port
	// A router pod cannot listen for clients on a privileged port, since it does not run as root, nor on its admin, gossip
	// or link port. If the old router used such a port, only the Service gets that number.
	if chosen.port < 1024 || slices.Contains([]int32{9090, 7946, 7947}, chosen.port) {
		spec.Service.Port, spec.Listener.Port = chosen.port, 8080
		if chosen.tls != nil {
			spec.Listener.Port = 8443
		}
	}
	var others []string
	for _, e := range l.endpoints {
		if other := fmt.Sprint(e.port); e.port != 0 && e.port != chosen.port && !slices.Contains(others, other) {
			others = append(others, other)
		}
	}
	if len(others) > 0 {
		o.clusterDoc.note("spec.listener.port", "Clients of port %s connect here too.", strings.Join(others, ", "))
		o.hint("there is one port now: clients of port %s have to change their address", strings.Join(others, ", "))
	}
	if chosen.exposure != exposurePublic {
		o.restrictPort()
	}
}

// restrictPort sets a NetworkPolicy that admits only labelled pods to the client port. The old router's restrictions by IP
// address do not carry over to Kubernetes.
func (o *output) restrictPort() {
	label := o.cluster.Name + "-client"
	o.cluster.Spec.NetworkPolicy.Clients = []networkingv1.NetworkPolicyPeer{{
		PodSelector: &metav1.LabelSelector{MatchLabels: map[string]string{label: "true"}},
	}}
	o.warn("spec.networkPolicy", "The router listened only on a local or private address. Here only pods of the same namespace with the label %s=true can connect, where NetworkPolicies are enforced: decide on spec.networkPolicy.clients.", label)
	o.warn("spec.networkPolicy", "Not every network enforces that, so no log-in of the original works here. To keep the log-ins, as behind a proxy, write the address 0.0.0.0 in the original and convert it again.")
}

// setTLS copies the chosen endpoint's TLS settings to the listener. certificate and key are the names of the input's fields
// that hold the file paths.
func (l *listener) setTLS(o *output, chosen *endpoint, certificate, key string) {
	some := func(f func(*endpoint) bool) bool { return slices.ContainsFunc(l.endpoints, f) }
	if chosen.tls == nil {
		if some(func(e *endpoint) bool { return e.tls != nil }) {
			o.warn("spec.listener.tls", "Port %d had no TLS, so no client has it here: decide on spec.listener.tls.", chosen.port)
		}
		return
	}
	if some(func(e *endpoint) bool { return e.tls == nil }) {
		o.warn("spec.listener.tls", "All clients need TLS here.")
	}
	o.enableTLS(chosen.tls.stringField(certificate), chosen.tls.stringField(key), chosen.tls.stringList("chain_certificates"))
	if len(chosen.clientCAFiles()) == 0 {
		return
	}
	o.setClientCA(chosen.clientCAFiles())
	o.cluster.Spec.Listener.TLS.ClientAuth = v1alpha1.ClientAuthRequire
	if some(func(e *endpoint) bool { return !slices.Equal(e.clientCAFiles(), chosen.clientCAFiles()) }) {
		o.warn("spec.listener.tls", "All clients need a certificate here, as on port %d. Without clientAuth: Require, the log-ins of that port would work without one.", chosen.port)
	}
}
