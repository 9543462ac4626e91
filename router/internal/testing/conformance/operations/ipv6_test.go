package operations_test

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// needIPv6 skips a test on a machine that has no IPv6 at all.
func needIPv6(t *testing.T) {
	t.Helper()
	l, err := net.Listen("tcp", "[::1]:0")
	if err != nil {
		t.Skipf("this machine has no ::1: %v", err)
	}
	if err := l.Close(); err != nil {
		t.Error(err)
	}
}

// With IPv6 alone, replicas form a cluster, route calls and fail over. They may listen on one address or, as in a pod, on all
// addresses with a configured address to advertise.
func TestReplicasOverIPv6(t *testing.T) {
	t.Parallel()
	needIPv6(t)
	key := filepath.Join(t.TempDir(), "key")
	must.Succeed(t, os.WriteFile(key, []byte("MDEyMzQ1Njc4OWFiY2RlZg=="), 0o600))
	pod := func(_ int, c *v1alpha1.RouterConfiguration) {
		c.Cluster.Gossip = "[::]:0"
		c.Cluster.Links = ":0"
		c.Cluster.KeyFile = key
	}
	for how, configure := range map[string]func(int, *v1alpha1.RouterConfiguration){"one address": nil, "all addresses": pod} {
		t.Run(how, func(t *testing.T) {
			dev := suite.Start(t, 3, func(c *router.DevConfig) { c.Listen, c.Configure = "[::1]:0", configure })
			for _, r := range dev.Routers {
				for what, address := range map[string]string{"clients": r.Address(), "administration": r.AdminAddress(), "gossip": r.GossipAddress()} {
					if at, err := netip.ParseAddrPort(address); err != nil || at.Addr() != netip.IPv6Loopback() {
						t.Errorf("the address for %s is %s (error %v), want the IPv6 loopback", what, address, err)
					}
				}
			}
			for i := range 3 {
				suite.Callee(t, dev, i, "roundrobin")
			}
			for i := range 9 {
				if got := suite.Who(t, suite.Join(t, dev, i)); got != name3(i) {
					t.Errorf("call %d went to %s, want %v", i, got, name3(i))
				}
			}
			ws := wamptest.Join(t, suite.WebSocket(dev.Routers[1]), "realm1", wamp.JSON)
			if got := suite.Who(t, ws); got != name3(0) {
				t.Errorf("a call by WebSocket went to %s, want %v", got, name3(0))
			}
			dev.Routers[0].Close()
			for _, r := range dev.Routers[1:] {
				suite.Eventually(t, "the callee of the replica that is gone off the list", func() bool { return len(suite.Listed(r)) == 2 })
			}
			for i := range 4 {
				if got, want := suite.Who(t, suite.Join(t, dev, 1+i%2)), suite.Name(1+i%2); got != want {
					t.Errorf("after the loss of a replica call %d went to %s, want %s", i, got, want)
				}
			}
			response, err := http.Get("http://" + dev.Routers[1].AdminAddress() + "/readyz")
			if err != nil {
				t.Fatal(err)
			}
			if response.Body.Close(); response.StatusCode != http.StatusOK {
				t.Errorf("/readyz returned %s, want 200", response.Status)
			}
		})
	}
}

func name3(i int) string { return suite.Name(i % 3) }

// The router accepts a PROXY header with IPv6 addresses from a load balancer that connects over IPv6.
func TestProxyOverIPv6(t *testing.T) {
	t.Parallel()
	needIPv6(t)
	dev := suite.Start(t, 1, func(c *router.DevConfig) {
		c.Listen = "[::1]:0"
		c.Configure = func(_ int, c *v1alpha1.RouterConfiguration) {
			c.ProxyProtocol = &v1alpha1.RouterProxyProtocol{TrustedSources: []string{"::1"}}
		}
	})
	balancer, err := net.Dial("tcp", dev.Routers[0].Address())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = balancer.Close() }()
	if _, err := fmt.Fprintf(balancer, "PROXY TCP6 2001:db8::7 ::1 4660 8080\r\nGET /nothing HTTP/1.1\r\nHost: [::1]\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	status, err := bufio.NewReader(balancer).ReadString('\n')
	if err != nil || !strings.HasPrefix(status, "HTTP/1.1 4") {
		t.Errorf("the request after the PROXY header got %q, %v, want a 4xx status", status, err)
	}
}
