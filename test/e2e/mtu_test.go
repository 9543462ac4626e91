package e2e

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/test/internal/diagnosis"
)

// secondNodeNft is the prefix of an nft command for the second node.
var secondNodeNft = nftOf(secondNode)

// wrongMTU makes the node of the active instance's router drop large packets. Heartbeats still arrive. The clients cannot
// switch routers, so recovery depends on the routers alone.
func wrongMTU(t *testing.T, ctx context.Context, s *testCluster) {
	s.Step("The node of the active instance's router gets a wrong MTU")
	p := newPlugin(t, ctx, s)
	there, here := s.spread(t, ctx, 1)
	routers := s.routersByPodIP(t, ctx, "realm1")
	dial := func(router, instance string) *client.Client {
		c, err := client.Dial(ctx, client.Config{Addresses: []string{routers.URL(router)}, Realm: routers.Realm, Instance: instance})
		must.Succeed(t, err)
		t.Cleanup(c.Close)
		return c
	}
	serve := func(router, instance string) {
		answer := func(context.Context, *client.Invocation) (any, error) { return instance, nil }
		_, err := dial(router, instance).Register(ctx, exampleProcedure, answer, client.Options{"invoke": "first"})
		must.Succeed(t, err)
	}
	s.exampleCallees(t, ctx, 0)
	caller := dial(here[0], "")
	serve(there[0], "active")
	s.awaitLargeCall(t, ctx, caller, "active")
	serve(here[1], "standby")
	s.exampleCallees(t, ctx, 2)
	s.awaitLargeCall(t, ctx, caller, "active")

	repair := func() { s.repairMTU(t, context.WithoutCancel(ctx)) }
	t.Cleanup(repair)
	began := time.Now()
	s.breakMTU(t, ctx)
	s.awaitLargeCall(t, ctx, caller, "standby")
	s.recordDuration(t, mtuTakeover, time.Since(began))

	repair()
	s.awaitHealthy(t, ctx, 3, 2*time.Minute)
	s.endpoints(t, ctx, 3)
	s.operatorsReady(t, ctx)
	s.awaitLargeCall(t, ctx, caller, "standby")
	status, err := diagnosis.Parse(p.output(t, ctx, "status", s.cluster, "-o", "json"), nil)
	must.Succeed(t, err)
	must.Succeed(t, status.Since(began).CheckNames(diagnosis.Fault{here[0], there[0]}))
}

// breakMTU lowers the MTU of the second node, and hides the change from its pods and from the other node.
func (s *testCluster) breakMTU(t *testing.T, ctx context.Context) {
	t.Helper()
	// Drop ICMP "too big" messages. Otherwise pods would learn the MTU, and their next connections would work.
	s.inSandbox(t, ctx, secondNodeNft+"add table inet blackhole_mtu")
	s.inSandbox(t, ctx, secondNodeNft+"add chain inet blackhole_mtu out { type filter hook output priority 0 ; }")
	s.inSandbox(t, ctx, secondNodeNft+"add rule inet blackhole_mtu out icmp type destination-unreachable icmp code frag-needed drop")
	s.inSandbox(t, ctx, secondNodeNft+"add rule inet blackhole_mtu out icmpv6 type packet-too-big drop")
	// Turn off segmentation offload, because a veth pair passes a batch of segments regardless of the MTU.
	s.inSandbox(t, ctx, "ip link set "+secondNode+" gso_max_segs 1")
	s.inSandbox(t, ctx, "ip -n "+secondNode+" link set eth0 mtu 1300")
}

// repairMTU reverts breakMTU. It is idempotent.
func (s *testCluster) repairMTU(t *testing.T, ctx context.Context) {
	t.Helper()
	s.inSandbox(t, ctx, "ip -n "+secondNode+" link set eth0 mtu 1500")
	s.inSandbox(t, ctx, "ip link set "+secondNode+" gso_max_segs 65535")
	s.inSandbox(t, ctx, secondNodeNft+"add table inet blackhole_mtu ; delete table inet blackhole_mtu")
}

// inSandbox runs a command, without a shell, in the network that joins the nodes.
func (s *testCluster) inSandbox(t *testing.T, ctx context.Context, command string) {
	t.Helper()
	s.Command("go run ./hack/kube enter " + command)
	_, err := s.Cluster.Kube(ctx, strings.Fields("enter "+command)...)
	must.Succeed(t, err)
}

// awaitLargeCall makes calls of 3 kB until an instance answers one.
func (s *testCluster) awaitLargeCall(t *testing.T, ctx context.Context, caller *client.Client, instance string) {
	t.Helper()
	s.eventually(t, ctx, time.Minute, "an answer of "+instance+" to a call of 3 kB", func() (bool, string) {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		var answered string
		result, err := caller.Call(ctx, exampleProcedure, strings.Repeat("x", 3000))
		if err == nil {
			err = result.Decode(&answered)
		}
		if err != nil {
			return false, err.Error()
		}
		return answered == instance, answered + " answers"
	})
}
