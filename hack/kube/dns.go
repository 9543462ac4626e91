package main

import (
	"fmt"
	"strings"
)

// dnsKind selects how the cluster's DNS caches answers. Real clusters differ in this, and programs that find their peers by
// DNS must work with each kind.
type dnsKind string

const (
	// dnsUncached never caches names in the cluster's domain, as with current versions of kubeadm.
	dnsUncached dnsKind = "fresh"
	// dnsCached caches every answer for 30 s, including NXDOMAIN, as with older versions of kubeadm.
	dnsCached dnsKind = "cached"
	// dnsNodeLocal is like dnsCached, but pods query an additional cache on their node (NodeLocal DNSCache).
	dnsNodeLocal dnsKind = "node-local"
)

// nodeCacheAddr is the address of each node's DNS cache, the same as with NodeLocal DNSCache.
const nodeCacheAddr = "169.254.20.10"

func parseDNS(text string) (dnsKind, error) {
	switch kind := dnsKind(text); kind {
	case dnsUncached, dnsCached, dnsNodeLocal:
		return kind, nil
	}
	return "", fmt.Errorf("no DNS %q: choose %s, %s or %s", text, dnsUncached, dnsCached, dnsNodeLocal)
}

// podDNS returns the address of the name server for the pods' resolv.conf.
func (l layout) podDNS() string {
	if l.DNS == dnsNodeLocal {
		return nodeCacheAddr
	}
	return dnsAddr
}

// corefile returns the configuration of CoreDNS. It follows kubeadm's, except that external names get NXDOMAIN, since the
// cluster has no route to an upstream name server.
func corefile(l layout, n node) string {
	// kubeadm excludes the cluster's domain from caching with the option "disable", which conda-forge's CoreDNS lacks.
	// Listing the other zones has the same effect.
	cache := "cache 30 in-addr.arpa ip6.arpa"
	if l.DNS != dnsUncached {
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

// nodeCorefile returns the configuration of a node's DNS cache, with the same TTLs as NodeLocal DNSCache.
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

// nodeCaches returns a DNS cache component for each node, or nil unless the cluster uses dnsNodeLocal.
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

// addNodeCacheAddr returns the command that adds the address of the DNS cache to a node's loopback interface.
func addNodeCacheAddr(n node) []string {
	add := []string{"ip", "addr", "add", nodeCacheAddr + "/32", "dev", "lo"}
	if n.NetNS() == "" {
		return add
	}
	return strings.Fields("ip -n " + n.Name() + " " + strings.Join(add[1:], " "))
}
