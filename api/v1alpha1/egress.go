package v1alpha1

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// KubernetesAPIHost is the name of the Kubernetes API in every cluster, and in the certificates of its servers.
const KubernetesAPIHost = "kubernetes.default.svc"

const anyPublicHost = "*"

// protectedRanges lists sensitive networks that broad egress rules such as 0.0.0.0/0 do not allow. A rule's range must lie
// within the protected range.
var protectedRanges = []netip.Prefix{
	netip.MustParsePrefix("127.0.0.0/8"), netip.MustParsePrefix("::1/128"), // loopback
	netip.MustParsePrefix("0.0.0.0/8"), netip.MustParsePrefix("::/128"), // unspecified, which leads to loopback
	netip.MustParsePrefix("169.254.0.0/16"), netip.MustParsePrefix("fe80::/10"), // link-local
	netip.MustParsePrefix("224.0.0.0/4"), netip.MustParsePrefix("ff00::/8"), // multicast
	// Metadata services of AWS, Google Cloud, Alibaba Cloud and Azure that are not link-local.
	netip.MustParsePrefix("fd00:ec2::/32"), netip.MustParsePrefix("fd20:ce::254/128"),
	netip.MustParsePrefix("100.100.100.200/32"), netip.MustParsePrefix("168.63.129.16/32"),
}

// internalRanges lists non-public networks that netip's IsPrivate omits. Some clusters use them for pods and Services, so
// the egress rule "*" excludes them.
var internalRanges = []netip.Prefix{
	netip.MustParsePrefix("100.64.0.0/10"), netip.MustParsePrefix("198.18.0.0/15"), netip.MustParsePrefix("240.0.0.0/4"),
	netip.MustParsePrefix("64:ff9b:1::/48"),
}

// nat64 is the prefix of the IPv6 addresses that embed an IPv4 address in their last four bytes (RFC 6052).
var nat64 = netip.MustParsePrefix("64:ff9b::/96")

// CheckURL returns an error if the URL is malformed or the egress settings forbid requests to it. It makes no DNS lookup. A
// nil Egress allows nothing.
func (e *Egress) CheckURL(text string) error {
	u, err := url.Parse(text)
	if err != nil {
		return fmt.Errorf("the URL is malformed: %w", errors.Unwrap(err))
	}
	port, err := PortOf(u)
	if err != nil {
		return err
	}
	if err := e.CheckHost(u.Hostname(), port); err != nil {
		return err
	}
	if ca := e.CertificateAuthority; u.Scheme == "https" && ca != "" && !x509.NewCertPool().AppendCertsFromPEM([]byte(ca)) {
		return errors.New("spec.egress.certificateAuthority of the WampCluster has no certificate in PEM: correct or remove it")
	}
	return nil
}

// PortOf returns the port of an http or https URL.
func PortOf(u *url.URL) (uint16, error) {
	standard := "80"
	if u.Scheme == "https" {
		standard = "443"
	}
	port, err := strconv.ParseUint(cmp.Or(u.Port(), standard), 10, 16)
	if err != nil || port == 0 {
		return 0, fmt.Errorf("the URL has the port %s: write one from 1 to 65535", u.Port())
	}
	return uint16(port), nil
}

// CheckHost returns an error unless a rule allows the host and port. The caller must also pass each resolved address to
// CheckAddress.
func (e *Egress) CheckHost(host string, port uint16) error {
	host = canonicalHost(host)
	if address, err := netip.ParseAddr(host); err == nil {
		return e.CheckAddress(host, netip.AddrPortFrom(address, port), netip.Addr{})
	}
	protected := host == "localhost" || isAPIHost(host)
	if e.anyRule(port, func(r EgressRule) bool {
		return r.Host == host || !protected && (r.Host == anyPublicHost || r.matchesName(host))
	}) {
		return nil
	}
	return notAllowed("host "+host, port)
}

// CheckAddress returns an error unless a rule allows a connection to the address to, which host has resolved to. api is the
// address of the Kubernetes API, or zero if it is unknown.
func (e *Egress) CheckAddress(host string, to netip.AddrPort, api netip.Addr) error {
	host = canonicalHost(host)
	address := canonicalAddress(to.Addr())
	_, err := netip.ParseAddr(host)
	isName := err != nil
	protected := rangeOf(protectedRanges, address)
	if address == api {
		protected = netip.PrefixFrom(api, api.BitLen())
	}
	if e.anyRule(to.Port(), func(r EgressRule) bool {
		switch named := r.addresses(); {
		case named.IsValid():
			return named.Contains(address) && named.Bits() >= protected.Bits()
		case protected.IsValid():
			return r.Host == host && (host == "localhost" && address.IsLoopback() || isAPIHost(host) && address == api)
		case r.Host == anyPublicHost:
			return address.IsGlobalUnicast() && !address.IsPrivate() && !rangeOf(internalRanges, address).IsValid()
		}
		return isName && r.matchesName(host)
	}) {
		return nil
	}
	if isName {
		return notAllowed(fmt.Sprintf("address %s of %s", address, host), to.Port())
	}
	return notAllowed("address "+address.String(), to.Port())
}

// CheckAPIServer is like CheckAddress, for a server that has been recognized as the Kubernetes API. A rule must name the
// API's host, or exactly this address.
func (e *Egress) CheckAPIServer(host string, to netip.AddrPort) error {
	if err := e.CheckAddress(host, to, canonicalAddress(to.Addr())); err != nil {
		return fmt.Errorf("the server is the Kubernetes API: %w", err)
	}
	return nil
}

func notAllowed(what string, port uint16) error {
	return fmt.Errorf("the %s (port %d) is not allowed: add it to spec.egress.allow of the WampCluster", what, port)
}

// anyRule reports whether f is true for any rule that allows port.
func (e *Egress) anyRule(port uint16, f func(EgressRule) bool) bool {
	return e != nil && slices.ContainsFunc(e.Allow, func(r EgressRule) bool {
		return (len(r.Ports) == 0 || slices.Contains(r.Ports, int32(port))) && f(r)
	})
}

func (r EgressRule) matchesName(host string) bool {
	return r.Host == host || strings.HasPrefix(r.Host, "*.") && strings.HasSuffix(host, r.Host[1:])
}

// addresses returns the rule's IP range. The result is invalid if the rule's host is a name.
func (r EgressRule) addresses() netip.Prefix {
	if address, err := netip.ParseAddr(r.Host); err == nil && address.Zone() == "" {
		return netip.PrefixFrom(address, address.BitLen())
	}
	prefix, _ := netip.ParsePrefix(r.Host)
	return prefix
}

// rangeOf returns the range that contains an address, or an invalid one.
func rangeOf(ranges []netip.Prefix, address netip.Addr) netip.Prefix {
	for _, r := range ranges {
		if r.Contains(address) {
			return r
		}
	}
	return netip.Prefix{}
}

func isAPIHost(host string) bool {
	return host == "kubernetes" || host == "kubernetes.default" || strings.HasPrefix(host+".", KubernetesAPIHost+".")
}

func canonicalHost(host string) string { return strings.ToLower(strings.TrimSuffix(host, ".")) }

// canonicalAddress removes the zone, and converts IPv4-mapped and NAT64 addresses to IPv4.
func canonicalAddress(address netip.Addr) netip.Addr {
	address = address.WithZone("").Unmap()
	if nat64.Contains(address) {
		return netip.AddrFrom4([4]byte(address.AsSlice()[12:]))
	}
	return address
}
