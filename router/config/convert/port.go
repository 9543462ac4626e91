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

// reach is from where an endpoint can be connected to, the narrowest first.
type reach int

const (
	reachSocket reach = iota
	reachLoopback
	reachPrivate
	reachPublic
)

// reachOf returns the reach of a TCP port that is bound to an address. One that is not known, such as a host
// name or a variable, counts as private.
func reachOf(host string) reach {
	ip, err := netip.ParseAddr(host)
	switch ip = ip.Unmap(); {
	case host == "" || ip.IsUnspecified():
		return reachPublic
	case host == "localhost" || ip.IsLoopback():
		return reachLoopback
	case err != nil || ip.IsPrivate() || ip.IsLinkLocalUnicast():
		return reachPrivate
	}
	return reachPublic
}

// endpoint is a port or a Unix socket of the source.
type endpoint struct {
	port  int32 // 0 if it has no fixed one
	reach reach
	tls   *value
	// httpOnly is set where there are only paths of the HTTP bridge.
	httpOnly bool
}

// authorities returns the files of the authorities whose certificate each client needs.
func (e *endpoint) authorities() []string { return e.tls.words("ca_certificates") }

// rank orders endpoints: the one port replaces the most exposed one, and of those the best protected.
func (e *endpoint) rank() int {
	rank := int(e.reach)
	for _, has := range []bool{!e.httpOnly, len(e.authorities()) > 0, e.tls != nil} {
		if rank *= 2; has {
			rank++
		}
	}
	return rank
}

// chosen returns the endpoint that becomes the port, or nil if there is none.
func (l *listener) chosen() *endpoint {
	if len(l.endpoints) == 0 {
		return nil
	}
	return slices.MaxFunc(l.endpoints, func(a, b *endpoint) int { return a.rank() - b.rank() })
}

// exposes reports whether the port admits connections that an endpoint did not. What the endpoint allowed
// must then not be carried over.
func (l *listener) exposes(e *endpoint) bool {
	chosen := l.chosen()
	return e.reach < chosen.reach || len(e.authorities()) > 0 && !slices.Equal(e.authorities(), chosen.authorities())
}

// setPort sets the number of the port, and who reaches it.
func (l *listener) setPort(o *output, chosen *endpoint) {
	spec := &o.cluster.Spec
	spec.Listener.Port = chosen.port
	// Routers do not run as root, and have ports of their own.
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
		o.top.note("spec.listener.port", "Clients of port %s connect here too.", strings.Join(others, ", "))
		o.hint("there is one port now: clients of port %s have to change their address", strings.Join(others, ", "))
	}
	if chosen.reach != reachPublic {
		o.restrictPort("The router listened only on a local or private address.")
	}
}

// restrictPort closes the port to all but labelled pods, since addresses mean something else in Kubernetes.
func (o *output) restrictPort(why string) {
	label := o.cluster.Name + "-client"
	o.cluster.Spec.NetworkPolicy.Clients = []networkingv1.NetworkPolicyPeer{{
		PodSelector: &metav1.LabelSelector{MatchLabels: map[string]string{label: "true"}},
	}}
	o.warn("spec.networkPolicy", "%s Here only pods of the same namespace with the label %s=true can connect, where NetworkPolicies are enforced: decide on spec.networkPolicy.clients.", why, label)
}

// setTLS sets the certificates of the port. Its own and its key are in the fields with these names.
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
	o.certificate(chosen.tls.word(certificate), chosen.tls.word(key), chosen.tls.words("chain_certificates"))
	if len(chosen.authorities()) == 0 {
		return
	}
	o.authorities(chosen.authorities())
	o.cluster.Spec.Listener.TLS.ClientAuth = v1alpha1.ClientAuthRequire
	if some(func(e *endpoint) bool { return !slices.Equal(e.authorities(), chosen.authorities()) }) {
		o.warn("spec.listener.tls", "All clients need a certificate here, as on port %d. Without clientAuth: Require, the log-ins of that port would work without one.", chosen.port)
	}
}
