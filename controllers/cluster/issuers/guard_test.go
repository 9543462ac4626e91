package issuers

import (
	"context"
	"net/http"
	"net/netip"
	"net/url"
	"testing"
)

// The guard rejects local and cloud metadata addresses, directly and through a proxy. The test calls the guard as a function,
// so it resolves no name and opens no connection.
func TestAddressGuard(t *testing.T) {
	t.Parallel()
	for address, allowed := range map[string]bool{
		"10.0.0.1": true, "100.64.0.1": true, "192.0.2.1": true, "2001:db8::1": true, "fd00::1": true, "64:ff9b::c000:201": true,
		"127.0.0.2": false, "0.1.2.3": false, "::": false, "fe80::1%eth0": false, "ff02::1": false, "::ffff:169.254.169.254": false,
		"fd00:ec2::254": false, "fd20:ce::254": false, "100.100.100.200": false, "168.63.129.16": false, "64:ff9b::a9fe:a9fe": false,
	} {
		ip := netip.MustParseAddr(address)
		if err := refuseLocal("tcp", netip.AddrPortFrom(ip, 443).String(), nil); (err == nil) != allowed {
			t.Errorf("refuseLocal(%s) = %v, want allowed = %t", address, err, allowed)
		}
		proxy := guardProxy(http.ProxyURL(&url.URL{Host: "proxy.test"}), func(context.Context, string, string) ([]netip.Addr, error) {
			return []netip.Addr{ip}, nil
		})
		if _, err := proxy(&http.Request{URL: &url.URL{Host: "issuer.test"}}); (err == nil) != allowed {
			t.Errorf("%s through a proxy: error = %v, want allowed = %t", address, err, allowed)
		}
	}
}

func TestProxyGetsNoOtherSpellingOfAnAddress(t *testing.T) {
	proxy := guardProxy(http.ProxyURL(&url.URL{Host: "proxy.test"}), func(context.Context, string, string) ([]netip.Addr, error) { return nil, nil })
	for host, allowed := range map[string]bool{"2130706433": false, "0x7f.1": false, "0177.0.0.1.": false, "1.issuer.test": true, "192.0.2.1": true} {
		if _, err := proxy(&http.Request{URL: &url.URL{Host: host}}); (err == nil) != allowed {
			t.Errorf("%s through a proxy: error = %v, want allowed = %t", host, err, allowed)
		}
	}
}
