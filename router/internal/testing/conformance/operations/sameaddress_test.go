package operations_test

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/logbuffer"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// startAt starts a further router on the host ip of the cluster's network.
func startAt(t *testing.T, c *routertest.Cluster, ip string, replicas int, member v1alpha1.RouterClusterConfiguration) (*router.Router, *logbuffer.Buffer) {
	t.Helper()
	// The size is not in a peers file, because watching a file would stop the virtual time.
	const cluster = "---\n{apiVersion: wamp-operator.io/v1alpha1, kind: WampCluster, metadata: {name: test}, spec: {replicas: %d}}"
	docs, err := config.ParseDocuments("wamp.yaml", fmt.Appendf([]byte(routertest.OpenRealm), cluster, replicas))
	must.Succeed(t, err)
	log := &logbuffer.Buffer{}
	return startRouter(t, router.Config{
		Configuration: &v1alpha1.RouterConfiguration{EventLoop: v1alpha1.EventLoopDisabled, Cluster: &member},
		Documents:     docs, Fabric: c.Net.Host(ip), Logger: slog.New(slog.NewTextHandler(log, nil)),
	}), log
}

// staysUnready checks for a minute that a router is not ready, and gives the reason.
func staysUnready(t *testing.T, r *router.Router, reason string) {
	t.Helper()
	time.Sleep(3 * time.Second)
	for range 120 {
		if got := strings.Join(r.Missing(), "; "); !strings.Contains(got, reason) {
			t.Fatalf("Missing() = %q, want %q", got, reason)
		}
		time.Sleep(500 * time.Millisecond)
	}
}

// Containers on several hosts all have the same private address. Each would otherwise serve alone.
func TestRouterWaitsWhileAnotherAnnouncesItsAddress(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		member := v1alpha1.RouterClusterConfiguration{Name: "containers", Replica: "a", Advertise: "172.17.0.2", Join: []string{"10.0.1.1", "10.0.1.2"}}
		first, log := startAt(t, c, "10.0.1.1", 1, member)
		c.Eventually("the first router is ready", func() bool { return len(first.Missing()) == 0 })
		member.Replica = "b"
		second, _ := startAt(t, c, "10.0.1.2", 1, member)
		staysUnready(t, second, "router a announces this router's address 172.17.0.2")
		if len(first.Missing()) > 0 || strings.Count(log.String(), "router b announces this router's address") != 1 {
			t.Errorf("the first router misses %q, want it ready with one warning:\n%s", first.Missing(), log)
		}
		first.Close()
		c.Eventually("the second router is ready", func() bool { return len(second.Missing()) == 0 })
	})
}

// A copied configuration has another router's address. The copy learns of that router only through a third one.
func TestRouterWithACopiedAddressStaysUnready(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		c.Kill(2)
		c.Settle()
		copied, _ := startAt(t, c, "10.0.1.1", 3, v1alpha1.RouterClusterConfiguration{Name: "test", Replica: "r2", Advertise: c.IP(0), Join: []string{c.IP(1)}})
		staysUnready(t, copied, "router r0 announces this router's address "+c.IP(0))
		if ready := c.Ready(); len(ready) != 2 {
			t.Errorf("the replicas %v are ready, want 0 and 1", ready)
		}
	})
}

func TestRouterInheritsTheAddressOfADeadOne(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		c.PowerOff(2)
		next, log := startAt(t, c, c.IP(2), 3, v1alpha1.RouterClusterConfiguration{Name: "test", Replica: "next", Advertise: c.IP(2), Join: []string{c.IP(0)}})
		c.Eventually("the new router is ready", func() bool { return len(next.Missing()) == 0 })
		if said := log.String(); !strings.Contains(said, "gossip has not found dead yet") || strings.Contains(said, "announces") {
			t.Errorf("the new router did not meet the dead one, or took it for alive:\n%s", said)
		}
	})
}
