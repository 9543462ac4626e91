package config

import (
	"cmp"
	"errors"
	"fmt"
	"net"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// CheckClusterKey returns an error if a cluster has no key although other machines can reach its ports. c must have its
// defaults filled in.
func CheckClusterKey(c *v1alpha1.RouterClusterConfiguration) error {
	gossip, _, _ := net.SplitHostPort(c.Gossip)
	links, _, _ := net.SplitHostPort(c.Links)
	if c.KeyFile != "" || gossipsOnLoopback(gossip, c.Advertise) && (links == "localhost" || net.ParseIP(links).IsLoopback()) {
		return nil
	}
	return errors.New(`without a key, any host could join as a router: give all routers the same file with the output of "openssl rand -base64 32"`)
}

// gossipsOnLoopback reports whether gossip binds only to a loopback address. The name localhost does so only if the advertised
// address is a loopback address too; see bindHost in package gossip.
func gossipsOnLoopback(host, advertise string) bool {
	if host == "localhost" {
		host = cmp.Or(advertise, "127.0.0.1")
	}
	return net.ParseIP(host).IsLoopback()
}

// CheckTLS returns an error if the WampCluster among the documents demands TLS or client certificates, and a router with the
// configuration cfg would admit clients without them. Only the operator turns spec.listener.tls into a configuration.
func (d *Documents) CheckTLS(cfg *v1alpha1.RouterConfiguration) error {
	if d.Cluster == nil || d.Cluster.Spec.Listener.TLS == nil {
		return nil
	}
	if cfg.TLS == nil {
		return fmt.Errorf("WampCluster %s has spec.listener.tls, but the router's configuration has no tls: "+
			"set tls.certFile and tls.keyFile there, or remove spec.listener.tls if a proxy terminates TLS", d.Cluster.Name)
	}
	if d.Cluster.Spec.Listener.TLS.ClientAuth == v1alpha1.ClientAuthRequire && cfg.TLS.ClientAuth != v1alpha1.ClientAuthRequire {
		return fmt.Errorf("WampCluster %s requires client certificates, but the router's configuration does not: "+
			"set tls.clientCAFile and tls.clientAuth: Require there, or remove spec.listener.tls.clientAuth", d.Cluster.Name)
	}
	return nil
}
