package tenants_test

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func liveHeap() float64 {
	runtime.GC()
	runtime.GC() // The first collection only moves sync.Pool entries to the victim caches.
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc)
}

// The memory that a router counts for its clients matches the live heap within a factor. The test measures the heap of the
// process, so it is not parallel.
func TestCountedMemoryIsTheLiveHeap(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	const (
		sessions = 4
		factor   = 1.5
	)
	documents := routertest.OpenRealm + routertest.Procedure("com.held", "match: prefix, invoke: single, hold: 5m")
	for i, kind := range []struct {
		name     string
		request  wamp.MessageType
		prefix   string
		options  map[string]any
		shared   bool // shared makes all sessions use the same URIs.
		replicas int
	}{
		{"subscriptions", wamp.Subscribe, "com.item", nil, false, 1},
		{"subscriptions with copies", wamp.Subscribe, "com.item", nil, false, 3},
		{"shared patterns", wamp.Subscribe, "com.item", map[string]any{"match": "prefix"}, true, 3},
		{"registrations", wamp.Register, "com.item", nil, false, 1},
		{"registrations with copies", wamp.Register, "com.item", map[string]any{"match": "prefix"}, false, 3},
		{"shared registrations", wamp.Register, "com.item", map[string]any{"invoke": "roundrobin"}, true, 3},
		{"held calls", wamp.Call, "com.held", nil, false, 1},
	} {
		t.Run(kind.name, func(t *testing.T) {
			seed := testrun.Seed(t)
			routertest.Run(t, routertest.Config{Replicas: kind.replicas, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
				random := rand.New(rand.NewPCG(seed, uint64(i)))
				count := 1000 + random.IntN(500)
				padding := strings.Repeat("x", 1+random.IntN(100))
				var clients []*wamptest.Client
				for s := range sessions {
					clients = append(clients, c.Join(s))
				}
				countedBefore := c.Metrics().Sum("client_memory_bytes")
				heapBefore := liveHeap()
				for s, client := range clients {
					if kind.shared {
						s = 0
					}
					for n := range count {
						m := &wamp.Message{
							Type: kind.request, URI: fmt.Sprintf("%s.%d.%d.%s", kind.prefix, s, n, padding),
							Dict: wamp.MustDict(wamp.MessagePack, kind.options),
						}
						if kind.request == wamp.Call { // Send the call directly, so that the test client allocates no state for it.
							m.Request = wamp.ID(n + 1)
							_ = client.Send(m)
						} else if _, err := client.Await(client.Start(m)); err != nil {
							t.Fatal(err)
						}
					}
				}
				time.Sleep(5 * time.Second)
				heap := liveHeap() - heapBefore
				counted := c.Metrics().Sum("client_memory_bytes") - countedBefore
				items := float64(sessions * count)
				t.Logf("seed %d: %.0f bytes of heap for each, %.0f counted", seed, heap/items, counted/items)
				if heap > factor*counted || counted > factor*heap {
					t.Errorf("heap and count differ by more than a factor of %v", factor)
				}

				for _, client := range clients {
					client.Kill()
				}
				c.Eventually("nothing is counted", func() bool { return c.Metrics().Sum("client_memory_bytes") <= countedBefore })
			})
		})
	}
}
