package contract

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproxy"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/client"
)

const queuedProcedure = `
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: commands}
spec: {clusterRef: {name: test}, realm: realm1, uri: com.other.command, invoke: roundrobin, concurrency: 1, queue: {timeout: 5m}}
`

// A caller's queued calls move to another router while its first call is still running. Each call arrives once, in order.
func backlog(t *testing.T, f *fixture) {
	f.start(setup{routers: 3, documents: queuedProcedure})
	const uri = "com.other.command"
	const last = 10
	arrived := make(chan int, 2*last)
	released, release := context.WithCancel(t.Context())
	defer release()
	_, err := f.peer(2).Register(t.Context(), uri, func(_ context.Context, call *client.Invocation) (any, error) {
		var n int
		err := call.Decode(&n)
		arrived <- n
		<-released.Done()
		return n, err
	}, client.Options{"invoke": "roundrobin"})
	must.Succeed(t, err)
	proxies := []*testproxy.Proxy{f.startProxy(0), f.startProxy(1)}
	caller := f.caller(addressEnv(proxies[0].URL(), proxies[1].URL()))
	old := slices.IndexFunc(proxies, func(l *testproxy.Proxy) bool { return l.Accepted.Load() > 0 })

	caller.begin(callOf("call-0", uri, 0))
	testwait.Poll(t, patience, pollInterval, "the first call to arrive", func() bool { return len(arrived) > 0 })
	for n := 1; n < last; n++ {
		caller.begin(callOf(fmt.Sprint("call-", n), uri, n))
		// Wait until this call is queued, because the caller runs its commands concurrently and could reorder them.
		f.awaitWaitingCalls(old, n)
	}
	stopped := make(chan error, 1)
	go func() { stopped <- f.routers[old].Terminate(patience) }()
	f.awaitWaitingCalls(1-old, last-1)
	caller.begin(callOf(fmt.Sprint("call-", last), uri, last))
	release()
	must.Succeed(t, <-stopped)
	for n := range last + 1 {
		if answer := caller.first("answer", fmt.Sprint("call-", n)); answer.Error != "" {
			t.Fatalf("call %d has failed: %s", n, answer.Error)
		}
		if got := <-arrived; got != n {
			t.Errorf("call %d has arrived in place of call %d", got, n)
		}
	}
}

// awaitWaitingCalls waits until n calls of one procedure wait at a router.
func (f *fixture) awaitWaitingCalls(router, n int) {
	f.t.Helper()
	series := regexp.MustCompile(fmt.Sprintf(`(?m)^wamp_router_procedure_calls_waiting\{.*\} %d$`, n))
	web := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	testwait.Poll(f.t, patience, pollInterval, fmt.Sprintf("%d calls to wait at router %d", n, router), func() bool {
		answer, err := web.Get("http://" + f.replicas[router].Admin + "/metrics")
		must.Succeed(f.t, err)
		defer func() { _ = answer.Body.Close() }()
		page, err := io.ReadAll(answer.Body)
		must.Succeed(f.t, err)
		return series.Match(page)
	})
}
