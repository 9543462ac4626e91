package main

import (
	"os"
	"slices"
	"strings"
)

// The cluster is dual-stack if the kernel supports IPv6. The primary address family is IPv4, unless `kube up` is run with
// -ipv6.

// kernelHasIPv6 reports whether there is IPv6 in the network namespaces that the cluster makes.
func kernelHasIPv6() bool {
	_, err := os.Stat("/proc/net/if_inet6")
	return err == nil
}

// hostHasIPv6 reports whether the host's network interfaces can have IPv6 addresses. In many containers they cannot, and the
// host then reaches pods by IPv4 only.
func hostHasIPv6() bool {
	disabled, err := os.ReadFile("/proc/sys/net/ipv6/conf/default/disable_ipv6")
	return err == nil && strings.TrimSpace(string(disabled)) == "0"
}

// dualStackList joins the IPv4 and IPv6 values of a dual-stack setting with a comma, primary family first. It returns only ipv4
// if the kernel lacks IPv6.
func (l layout) dualStackList(ipv4, ipv6 string) string {
	switch {
	case l.IPv6First:
		return ipv6 + "," + ipv4
	case kernelHasIPv6():
		return ipv4 + "," + ipv6
	}
	return ipv4
}

// forPrimaryFamily returns the value for the primary address family, for settings that accept only one.
func (l layout) forPrimaryFamily(ipv4, ipv6 string) string {
	if l.IPv6First {
		return ipv6
	}
	return ipv4
}

func family(cidr string) string {
	if strings.Contains(cidr, ":") {
		return "inet6"
	}
	return "inet"
}

// usesIPv6 reports whether a command line contains an IPv6 address.
func usesIPv6(argv []string) bool {
	return slices.ContainsFunc(argv, func(word string) bool { return strings.Contains(word, "::") })
}
