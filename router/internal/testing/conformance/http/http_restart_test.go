package http_test

import (
	"context"
	"flag"
	"io"
	"net/http"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testproxy"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
)

var curlRequests = flag.Int("http.curl", 0, "how many requests curl makes while routers are replaced; 0: some by Go's client")

// curl posts with a new connection, and returns the status and the body.
func curl(ctx context.Context, url, body string) (string, error) {
	out, err := exec.CommandContext(ctx, "curl", "-sS", "-w", " %{http_code}", "-d", body, url).CombinedOutput()
	return string(out), err
}

func postOnce(ctx context.Context, url, body string) (string, error) {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	answer, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	raw, err := io.ReadAll(answer.Body)
	return string(raw) + " " + answer.Status[:3], err
}

// All replicas are replaced one after the other, and with them the connections of the only callee. No HTTP
// request fails, although none is repeated by its client.
func TestReplacedRoutersFailNoRequest(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	replicas := suite.Processes(t, 3, suite.Declaration("invoke: single", "hold: 1m", "idempotent: true"))
	var targets []string
	for _, r := range replicas {
		targets = append(targets, strings.TrimPrefix(r.Address, "tcp://"))
	}
	service := testproxy.Start(t, targets...)
	service.HalfClose.Store(true)
	serving, stopServing := context.WithCancel(t.Context())
	var callee, callers sync.WaitGroup
	callee.Go(func() { suite.NewVisitor(t, serving, replicas, 0).Serve("single") })

	post, wanted := postOnce, int64(0)
	if *curlRequests > 0 {
		post, wanted = curl, int64(*curlRequests)
	}
	var calls, failed atomic.Int64
	var stop atomic.Bool
	for range 4 {
		callers.Go(func() {
			for !stop.Load() || calls.Load() < wanted {
				got, err := post(t.Context(), "http://"+service.Address+"/realm1/call/"+suite.URI, "[7]")
				if err != nil || got != "{\"args\":[7]}\n 200" {
					failed.Add(1)
					t.Errorf("request %d returned %q, %v, want the result 7 with status 200", calls.Load(), got, err)
				}
				calls.Add(1)
			}
		})
	}
	rounds := 0
	for ; rounds == 0 || calls.Load() < wanted; rounds++ {
		for i := range replicas {
			before := calls.Load()
			suite.Eventually(t, "requests going on", func() bool { return calls.Load() > before+20 })
			late := time.AfterFunc(100*time.Millisecond, func() { service.Remove(targets[i]) }) // A Kubernetes Service updates its endpoints with a delay.
			replicas[i].Restart(t, len(replicas))
			late.Stop()
			service.Add(targets[i])
		}
	}
	stop.Store(true)
	callers.Wait() // stop the callers first, since calls would be held without the callee
	stopServing()
	callee.Wait()
	t.Logf("%d of %d requests failed while each router was replaced %d times", failed.Load(), calls.Load(), rounds)
}
