//go:build unix

package standalone

import (
	"strings"
	"syscall"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// loseMajority starts three routers, and kills the first two. It returns once status, which is given only the survivor, has named
// them and the section of the manual.
func loseMajority(t *testing.T) *sizedCluster {
	c := newSizedCluster(newFixture(t), "router-", 3)
	c.startNext(3)
	for _, process := range c.running[:2] {
		must.Succeed(t, process.Kill())
	}
	var output string
	c.require("status to report the lost majority", func() bool {
		output, _ = c.runWamp("status", "--admin", c.replicas[2].Admin)
		return strings.Contains(output, "minority")
	})
	words := strings.Join(strings.Fields(output), " ")
	for _, want := range []string{
		"Nothing is served: 1 of 3 routers is no majority.", "Missing: router-0, router-1.", "docs/standalone.md#recover-a-lost-majority",
		"1 of 3 routers responded",
	} {
		if !strings.Contains(words, want) {
			t.Errorf("status printed\n%s\nwant %q", output, want)
		}
	}
	return c
}

func TestReplacedRouterRestoresTheMajority(t *testing.T) {
	c := loseMajority(t)
	c.startRouter("replacement", c.replicas[0])
	must.Succeed(t, c.running[2].AwaitReady(c.replicas[2].Admin, patience))
	c.offerShop(2)
}

func TestSurvivorServesAloneByTheManual(t *testing.T) {
	c := loseMajority(t)
	m := &manualScaler{sizedCluster: c, page: c.read("../../../docs/standalone.md")}
	survivor := c.replicas[2]
	for _, step := range m.steps("shrink the cluster to the survivors:") {
		switch {
		case strings.HasPrefix(step, "Make sure that the missing routers"):
		case strings.HasPrefix(step, "Stop the surviving"):
			must.Succeed(t, c.running[2].Terminate(patience))
			c.running = nil
		case strings.HasPrefix(step, "Number them from 0 in `cluster.replica`"):
			c.replace(survivor.Configuration, strings.Replace(c.read(survivor.Configuration), `"replica":"router-2"`, `"replica":"router-0"`, 1))
		case strings.Contains(step, "in `peers.yaml` and in the WampCluster"):
			c.setPeers(1)
			c.setReplicas(1)
		case strings.HasPrefix(step, "Start them"):
			must.Succeed(t, c.startRouter("survivor", survivor).AwaitReady(survivor.Admin, patience))
		default:
			t.Fatalf("this test does not know the step %q", step)
		}
	}
	c.offerShop(2)
	if output, status := c.runWamp("status", "--check", "--admin", survivor.Admin); status != 0 {
		t.Errorf("status --check fails after the recovery:\n%s", output)
	}
}

func TestStatusNamesAFrozenRouter(t *testing.T) {
	c := newSizedCluster(newFixture(t), "router-", 3)
	c.startNext(3)
	must.Succeed(t, c.running[1].Signal(syscall.SIGSTOP))
	output, passes := c.check()
	if want := "router-1 did not respond: no answer within 2s"; passes || !strings.Contains(output, want) {
		t.Errorf("status --check printed\n%s\nwant it to fail with %q", output, want)
	}
}
