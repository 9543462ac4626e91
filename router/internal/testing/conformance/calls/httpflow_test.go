package calls_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// With fairness by Session, HTTP requests share one flow. Each request has its own session, so one HTTP client could take nearly all
// turns if each session were a flow.
func TestHTTPRequestsShareOneFlow(t *testing.T) {
	withJobs(t, "  http: {}", "invoke: roundrobin, concurrency: 1, queue: {fairness: {by: Session}}", func(t *testing.T, c *routertest.Cluster) {
		worker, invocations := manualWorker(t, c, 0, queuedURI)
		c.Join(0).StartCall(queuedURI)
		running := invocations.Next(t)
		var requests sync.WaitGroup
		for range 3 {
			requests.Go(func() {
				response, err := c.HTTP().Post("http://"+c.Address(1)+"/realm1/call/"+queuedURI, "application/json", strings.NewReader(`{"args": ["h"]}`))
				if err != nil {
					t.Error(err)
					return
				}
				response.Body.Close()
			})
		}
		wantPending(t, invocations, 0, "invocations of a busy worker")
		caller := c.Join(1)
		for range 3 {
			caller.StartCall(queuedURI, "w")
		}
		wantPending(t, invocations, 0, "invocations of a busy worker")
		const want = "hwhwhw"
		got := ""
		for range want {
			worker.Yield(running)
			running = invocations.Next(t)
			got += fmt.Sprint(running.Args...)
		}
		worker.Yield(running)
		requests.Wait()
		if got != want {
			t.Errorf("the calls ran as %s, want %s", got, want)
		}
	})
}
