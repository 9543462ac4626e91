package failover_test

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

var scaleTo = flag.Int("scale.to", 4, "to how many routers TestScalingTheRoutersOneAtATimeFailsNoCall grows")

// No call fails while the cluster is scaled in the operator's steps (controllers/cluster/scaling), although routers learn each
// replica count at different times. The exclusive service keeps its instance and its term, and roundrobin calls need no hold.
func TestScalingTheRoutersOneAtATimeFailsNoCall(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	peers := filepath.Join(t.TempDir(), "peers.yaml")
	err := os.WriteFile(peers, []byte("{apiVersion: wamp-operator.io/v1alpha1, kind: RouterPeers, replicas: 1, namePrefix: r}"), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	documents := func(count int) string {
		return routertest.OpenRealm + routertest.Service("svc", "invoke: first, failover: {exclusive: true}") +
			routertest.Procedure("pool.a", "invoke: roundrobin") + routertest.Procedure("pool.b", "invoke: roundrobin") +
			fmt.Sprintf("---\n{apiVersion: wamp-operator.io/v1alpha1, kind: WampCluster, metadata: {name: test}, spec: {replicas: %d, partitionPolicy: Majority}}\n", count)
	}
	routertest.Run(t, routertest.Config{Replicas: *scaleTo, PeersFile: peers, Documents: documents(*scaleTo)}, func(t *testing.T, c *routertest.Cluster) {
		service := &standbyService{t: t, c: c, invoke: "first", uris: []string{"svc.a", "svc.b"}, open: map[string]int{}}
		pool := &standbyService{t: t, c: c, invoke: "roundrobin", uris: []string{"pool.a", "pool.b"}, open: map[string]int{}}
		for _, s := range []*standbyService{service, pool} {
			s.start(0, s.invoke+"-1")
			s.start(0, s.invoke+"-2")
			defer s.startLoad(0, 0)()
		}
		count := func(routers int) {
			for _, replica := range c.Running() {
				c.Declare(documents(routers), replica)
				time.Sleep(300 * time.Millisecond)
			}
		}
		for size := *scaleTo; size > 2; size-- {
			<-c.Drain(size - 1)
			count(size - 1)
		}
		count(1)
		<-c.Drain(1)
		time.Sleep(3 * time.Second)
		for size := 2; size <= *scaleTo; size++ {
			c.Start(size - 1)
			time.Sleep(200 * time.Millisecond) // Simulate the kubelet's delay in reporting the pod as ready and refreshing the volumes.
			count(size)
		}
		time.Sleep(3 * time.Second)
		service.expectCalledInOrder("first-1")
		service.mu.Lock()
		defer service.mu.Unlock()
		if len(service.terms) != 1 {
			t.Errorf("the active instance had the terms %v, want one term", service.terms)
		}
	})
}
