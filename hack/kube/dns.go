package main

import (
	"fmt"
	"strings"
)

// dnsKind is how long the cluster's DNS keeps its answers. Clusters differ in that, and programs that find
// their peers by DNS have to work with all of them.
type dnsKind string

const (
	// dnsFresh is the configuration that kubeadm writes today: what is asked for a cluster's own name is
	// never cached.
	dnsFresh dnsKind = "fresh"
	// dnsCached caches every answer for 30 s, also that a name does not exist, as clusters of older
	// kubeadm versions do.
	dnsCached dnsKind = "cached"
	// dnsNodeLocal has a cache on each node besides, which pods ask (NodeLocal DNSCache).
	dnsNodeLocal dnsKind = "node-local"
)

// nodeCacheAddr is where each node's own cache answers: the address that NodeLocal DNSCache has.
const nodeCacheAddr = "169.254.20.10"

func parseDNS(text string) (dnsKind, error) {
	switch kind := dnsKind(text); kind {
	case dnsFresh, dnsCached, dnsNodeLocal:
		return kind, nil
	}
	return "", fmt.Errorf("no DNS %q: choose %s, %s or %s", text, dnsFresh, dnsCached, dnsNodeLocal)
}

// podDNS is the name server that pods are told of.
func (l layout) podDNS() string {
	if l.DNS == dnsNodeLocal {
		return nodeCacheAddr
	}
	return dnsAddr
}

// corefile is the configuration of the cluster's DNS: what kubeadm writes, but for names outside of the
// cluster. They do not exist, since there is no route to a name server that would know them.
func corefile(l layout, n node) string {
	// kubeadm excludes the cluster's domain with the option disable, which the CoreDNS of conda-forge lacks. A list of
	// the other zones has the same effect.
	cache := "cache 30 in-addr.arpa ip6.arpa"
	if l.DNS != dnsFresh {
		cache = "cache 30"
	}
	return fmt.Sprintf(`%[1]s in-addr.arpa ip6.arpa {
    bind %[2]s
    errors
    ready %[2]s:8181
    kubernetes {
        kubeconfig %[3]s
        pods insecure
        ttl 30
    }
    %[4]s
    loadbalance
}
. {
    bind %[2]s
    template ANY ANY {
        rcode NXDOMAIN
    }
}
`, domain, n.Addr(), l.Conf("coredns.kubeconfig"), cache)
}

// nodeCorefile is the configuration of a node's cache, with the times of NodeLocal DNSCache.
func nodeCorefile(n, first node) string {
	return fmt.Sprintf(`.:53 {
    bind %[1]s
    errors
    ready %[2]s:8182
    cache {
        success 9984 30
        denial 9984 5
    }
    forward . %[3]s {
        force_tcp
    }
}
`, nodeCacheAddr, n.Addr(), first.Addr())
}

// nodeCaches are the caches of the nodes, where there are any.
func nodeCaches(l layout, program string, list []node) (all []component) {
	if l.DNS != dnsNodeLocal {
		return nil
	}
	for _, n := range list {
		name := n.component("node-cache")
		all = append(all, component{
			Name:  name,
			NetNS: n.NetNS(),
			After: []string{"coredns"},
			Args:  []string{program, "-conf=" + l.Conf(name+".Corefile")},
			Probe: probe{URL: "http://" + n.Addr() + ":8182/ready"},
		})
	}
	return all
}

// addNodeCacheAddr returns the command that adds the address of a node's cache to the node.
func addNodeCacheAddr(n node) []string {
	add := []string{"ip", "addr", "add", nodeCacheAddr + "/32", "dev", "lo"}
	if n.NetNS() == "" {
		return add
	}
	return strings.Fields("ip -n " + n.Name() + " " + strings.Join(add[1:], " "))
}
