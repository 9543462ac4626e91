package calls_test

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// limitLink limits the bandwidth from router 0 to router 1. It has the effect of a reader that converts calls, which takes no
// virtual time.
func limitLink(c *routertest.Cluster, bytesPerSecond int) {
	c.Net.SetPath(c.IP(0), c.IP(1), memnet.Path{BytesPerSecond: bytesPerSecond})
}

// callsOffTheLink returns how many calls wait at router 0.
func callsOffTheLink(c *routertest.Cluster) int {
	metrics := c.Metrics(0)
	return int(metrics.Sum("calls_queued") + metrics.Sum("calls_held"))
}

// A small call is sent behind the bytes that are on the link. It does not compete for room with the large calls that wait.
func TestLargeCallsDoNotStarveSmallOnesOnALink(t *testing.T) {
	for _, policy := range []string{"invoke: first", "invoke: roundrobin"} {
		t.Run(policy, func(t *testing.T) {
			withProcedures(t, policy, spreadURIs, func(t *testing.T, c *routertest.Cluster) {
				newRecordingWorker(t, c, 1, 0, "a.bulk")
				newRecordingWorker(t, c, 1, 0, spreadURIs...)
				caller := c.Join(0)
				bulk := c.Join(0)
				limitLink(c, 100_000)
				answers := numberedCalls(bulk, 40, 250_000, "a.bulk")
				time.Sleep(200 * time.Millisecond)
				large := callsOffTheLink(c)
				if large == 0 {
					t.Fatal("no large call waits, want a full link")
				}

				answers = append(answers, numberedCalls(caller, len(spreadURIs), 0, spreadURIs...)...)
				time.Sleep(20 * time.Millisecond)
				if small := callsOffTheLink(c) - large; small != 0 {
					t.Errorf("%d small calls wait for room on the link, want 0", small)
				}
				c.Heal()
				allEndIn(t, "", answers...)
			})
		})
	}
}

// A small call does not overtake its caller's large call to the same callee, whether or not the procedure is the same.
func TestSmallCallsKeepTheirOrderOnAFullLink(t *testing.T) {
	for _, policy := range []string{"invoke: first", "invoke: roundrobin"} {
		t.Run(policy, func(t *testing.T) {
			t.Parallel()
			cfg := routertest.Config{Replicas: 3, Documents: routertest.OpenRealm}
			for _, uri := range spreadURIs {
				cfg.Documents += routertest.Procedure(uri, "enforcement: Override, "+policy)
			}
			// Only the link may be full. P7 allows later calls to overtake one that a busy callee's router sends back.
			cfg.Configure = func(_ int, c *v1alpha1.RouterConfiguration) { c.Limits.OutboundSoft = new(resource.MustParse("32Mi")) }
			routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
				w := newRecordingWorker(t, c, 1, 0, spreadURIs...)
				limitLink(c, 20_000_000)
				caller := c.Join(0)
				sizes := []int{500_000, 0, 500_000, 10_000, 0}
				var answers []<-chan *wamptest.Message
				for i := range 100 {
					answers = append(answers, caller.StartCall(spreadURIs[i%len(spreadURIs)], i, strings.Repeat("x", sizes[i%len(sizes)])))
				}
				allEndIn(t, "", answers...)
				w.gotInOrder(t, len(answers))
			})
		})
	}
}

// Small calls for a router that hardly reads wait at their caller's router, where they count toward the caller's memory.
func TestFloodOfSmallCallsWaitsForAFullLink(t *testing.T) {
	withProcedures(t, "invoke: first", []string{"a.small"}, func(t *testing.T, c *routertest.Cluster) {
		w := newRecordingWorker(t, c, 1, 0, "a.small")
		limitLink(c, 100_000)
		const calls, size = 8000, 1500
		answers := numberedCalls(c.Join(0), calls, size, "a.small")
		time.Sleep(200 * time.Millisecond)

		// The link takes 4 MiB, and as much again while it writes them.
		if sent := calls - callsOffTheLink(c); sent*size > 9<<20 {
			t.Errorf("the link has taken %d calls of %d bytes, want at most 9 MiB", sent, size)
		}
		c.Heal()
		allEndIn(t, "", answers...)
		w.gotInOrder(t, calls)
	})
}
