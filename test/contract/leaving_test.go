package contract

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproxy"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// A caller leaves a stopping router without losing a call, although its principal may have only one session. The caller always has a
// call open, because each call is answered only when the next one has arrived.
func busyCaller(t *testing.T, f *fixture) {
	f.start(setup{
		routers:   3,
		realm:     "principals: [{authid: alice, role: all, ticket: {secretRef: {name: secret, key: value}}}]",
		documents: fmt.Sprintf(secretDocument, "ticket"),
		configure: func(c *v1alpha1.RouterConfiguration) { c.Limits.SessionsPerPrincipal = new(int32(1)) },
	})
	const slow = "com.other.slow"
	arrived := make(chan chan struct{}, 1)
	_, err := f.peer(2).Register(t.Context(), slow, func(ctx context.Context, _ *client.Invocation) (any, error) {
		release := make(chan struct{})
		arrived <- release
		select {
		case <-release:
		case <-ctx.Done():
		}
		return 1, nil
	})
	must.Succeed(t, err)
	proxies := []*testproxy.Proxy{f.startProxy(0), f.startProxy(1)}
	caller := f.caller(addressEnv(proxies[0].URL(), proxies[1].URL()), "WAMP_AUTHID=alice", "WAMP_TICKET_FILE="+f.write("ticket", "ticket"))
	stopping := f.routers[slices.IndexFunc(proxies, func(l *testproxy.Proxy) bool { return l.Accepted.Load() > 0 })]

	calls := 0
	next := func() chan struct{} {
		calls++
		caller.begin(callOf(fmt.Sprint("call-", calls), slow))
		testwait.Poll(t, patience, pollInterval, "the call to arrive", func() bool { return len(arrived) > 0 })
		return <-arrived
	}
	open := next()
	stopped := make(chan error, 1)
	go func() { stopped <- stopping.Terminate(patience) }()
	testwait.Poll(t, patience, pollInterval, "the router to stop", func() bool {
		previous := open
		open = next()
		close(previous)
		return len(stopped) > 0
	})
	close(open)
	must.Succeed(t, <-stopped)
	caller.nth(calls, "answer", "")
	for _, answer := range caller.all("answer", "") {
		if answer.Error != "" {
			t.Errorf("%s has failed: %s", answer.ID, answer.Error)
		}
	}
}

// At SIGTERM a service waits for its running event handler, which can still make calls.
func eventHandlerAtSIGTERM(t *testing.T, f *fixture) {
	f.start(setup{})
	peer := f.peer(0)
	_, err := peer.Register(t.Context(), "com.store.save", func(context.Context, *client.Invocation) (any, error) { return nil, nil })
	must.Succeed(t, err)
	one := f.service("one", "LISTEN=1")
	must.Succeed(t, peer.Publish(t.Context(), "com.slow"))
	one.first("handling", "")
	one.stop()
	one.first("handled", "")
}
