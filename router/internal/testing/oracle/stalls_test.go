//go:build unix

package oracle

import (
	"net/http"
	"slices"
	"sync"
	"time"
)

// probeEvery is the pause between two requests that measure how fast a router reacts.
const probeEvery = 40 * ms

// longestStall returns the longest time for which this process or a router was unresponsive while f ran. Pauses that the test
// has caused do not count.
func (c *processCluster) longestStall(f func()) time.Duration {
	done := make(chan struct{})
	stalls := make([]time.Duration, len(c.routers))
	var probes sync.WaitGroup
	for i, r := range c.routers {
		probes.Go(func() { stalls[i] = r.probe(done) })
	}
	func() {
		defer close(done) // Stop the probes even if f calls t.Fatal.
		f()
	}()
	probes.Wait()
	return slices.Max(stalls)
}

// probe asks the router for its health until done is closed. It returns the longest time from when a request was due
// until its end.
func (r *routerProcess) probe(done <-chan struct{}) time.Duration {
	client := &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{}}
	defer client.CloseIdleConnections()
	var longest time.Duration
	for last := false; !last; {
		pauses := r.pauses.Load()
		due := time.Now().Add(probeEvery)
		select {
		case <-time.After(probeEvery):
		case <-done:
			last = true
		}
		response, err := client.Head("http://" + r.Admin + "/healthz")
		// Ignore errors: a stopped router refuses the connection at once, which does not count as a stall.
		if err == nil {
			_ = response.Body.Close()
		}
		if pauses%2 == 0 && r.pauses.Load() == pauses {
			longest = max(longest, time.Since(due))
		}
	}
	return longest
}
