package issuers

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"syscall"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// anyAddress is the most permissive egress policy. As for routers, it still excludes loopback, link-local and multicast
// addresses and cloud metadata services. Private addresses are allowed, because Keycloak and Dex often run in the cluster,
// and the Kubernetes API is an issuer too.
var anyAddress = &v1alpha1.Egress{Allow: []v1alpha1.EgressRule{{Host: "0.0.0.0/0"}, {Host: "::/0"}}}

// checkAddress returns an error for an address that the author of a WampRealm must not reach through the operator.
func checkAddress(ip netip.Addr) error {
	if anyAddress.CheckAddress(ip.String(), netip.AddrPortFrom(ip, 0), netip.Addr{}) != nil {
		return fmt.Errorf("the address %s is not that of an issuer", ip.Unmap())
	}
	return nil
}

// refuseLocal is a net.Dialer.Control function that applies checkAddress. It sees the resolved IP address, so DNS cannot be
// used to bypass the check.
func refuseLocal(_, address string, _ syscall.RawConn) error {
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return err
	}
	return checkAddress(at.Addr())
}

type proxyFunc = func(*http.Request) (*url.URL, error)

// guardProxy checks the host of each request that goes through a proxy, since the dialer sees only the proxy.
func guardProxy(proxy proxyFunc, lookup func(ctx context.Context, network, host string) ([]netip.Addr, error)) proxyFunc {
	return func(r *http.Request) (*url.URL, error) {
		via, err := proxy(r)
		if via == nil || err != nil {
			return nil, err
		}
		if host := r.URL.Hostname(); numericHost.MatchString(host) && net.ParseIP(host) == nil {
			return nil, fmt.Errorf("the host %q is neither a name nor an IP address in its standard form", host)
		}
		// In some networks only the proxy resolves public names, so a failed lookup does not block the request.
		ctx, cancel := context.WithTimeout(r.Context(), readTimeout/5)
		defer cancel()
		addresses, _ := lookup(ctx, "ip", r.URL.Hostname())
		for _, ip := range addresses {
			if err := checkAddress(ip); err != nil {
				return nil, err
			}
		}
		return via, nil
	}
}

// numericHost matches hosts that a proxy may read as an IPv4 address, such as 2130706433 and 0x7f.1.
var numericHost = regexp.MustCompile(`(?i)(^|\.)([0-9]+|0x[0-9a-f]*)\.?$`)
