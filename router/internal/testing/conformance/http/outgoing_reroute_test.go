package http_test

import (
	"errors"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// An HTTP service declines a call only if it cannot have run. After a 504, or a 503 without Retry-After, it may have run, so
// no later answer declines it.
func TestHTTPServiceDeclinesOnlyCallsThatHaveNotRun(t *testing.T) {
	t.Parallel()
	backend := newHTTPBackend(t)
	served := suite.Serve(t, suite.RealmYAML("realm1", suite.Everything)+serviceYAML(backend, "retries: 1", "idempotent: true", "reroute: true"))
	awaitCallees(t, 1, served.Router)
	caller, err := served.Join("realm1")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		statuses []int
		want     wamp.MessageType
		marked   bool
	}{
		{[]int{retryLater, retryLater}, wamp.Error, true},
		{[]int{504, retryLater, retryLater, retryLater}, wamp.Error, false},
		{[]int{503, retryLater, retryLater, retryLater}, wamp.Error, false},
		{[]int{retryLater, 503, retryLater, retryLater}, wamp.Error, false},
		{[]int{504, retryLater, 200}, wamp.Result, false},
	} {
		answer := caller.StartCall(suite.URI)
		for _, status := range c.statuses {
			select {
			case r := <-backend.requests:
				r.answer(status, "")
			case m := <-answer:
				t.Fatalf("%v: the call ended early with %s %v", c.statuses, m.URI, m.Kwargs)
			}
		}
		m := wamptest.Receive(t, answer)
		if _, marked := m.Kwargs[wampext.NotExecutedKey]; m.Type != c.want || marked != c.marked {
			t.Errorf("with the statuses %v, the call got %v %s %v, want %v with the not-executed mark: %v", c.statuses, m.Type, m.URI, m.Kwargs, c.want, c.marked)
		}
	}
}

// A proxy can answer 503 while the service works. Such a call is not repeated at any router, and its error has no mark.
func TestCallOfAnHTTPServiceRunsOnceAfterA503WithoutRetryAfter(t *testing.T) {
	t.Parallel()
	for spec, want := range map[string]string{"reroute: false": wamp.ErrUnavailable, "reroute: true": wamp.ErrCanceled} {
		t.Run(spec, func(t *testing.T) {
			t.Parallel()
			backend := newHTTPBackend(t)
			documents := suite.RealmYAML("realm1", suite.Everything) + serviceYAML(backend, "retries: 2", spec)
			dev := suite.Start(t, 2, suite.Documents(t, documents))
			awaitCallees(t, 2, dev.Routers...)
			answer := suite.Join(t, dev, 0).StartCall(suite.URI)
			backend.next().answer(503, "")
			select {
			case <-backend.requests:
				t.Error("the service got the call again")
			case m := <-answer:
				if _, marked := m.Kwargs[wampext.NotExecutedKey]; m.URI != want || marked {
					t.Errorf("the call got %v %s %v, want %s without the not-executed mark", m.Type, m.URI, m.Kwargs, want)
				}
			}
		})
	}
}

// The call of a caller that retries outlasts the restart of an HTTP service. Each router is a callee, and gives up the call
// after two requests.
func TestCallerThatRetriesOutlastsTheRestartOfAnHTTPService(t *testing.T) {
	t.Parallel()
	backend := newHTTPBackend(t)
	documents := suite.RealmYAML("realm1", suite.Everything) + serviceYAML(backend, "retries: 1", "idempotent: true", "reroute: true")
	dev := suite.Start(t, 2, suite.Documents(t, documents))
	awaitCallees(t, 2, dev.Routers...)
	hello := wamptest.HelloWith("realm1", wamp.JSON, map[string]any{"authextra": map[string]any{"repeats_calls": true}})
	for _, r := range dev.Routers {
		caller, err := wamptest.Enter(t, suite.Dial(t, r, wamp.JSON), hello, nil)
		if err != nil {
			t.Fatal(err)
		}
		_, answer := caller.StartOptions(suite.URI, map[string]any{"transaction_hash": "a", "timeout": 60_000}, nil)
		for _, status := range []int{502, retryLater, retryLater, retryLater, 503, 503, 200} {
			select {
			case request := <-backend.requests:
				request.answer(status, "")
			case m := <-answer:
				t.Fatalf("the call ended early with %s %v", m.URI, m.Args)
			}
		}
		if _, err := caller.Await(answer); err != nil {
			t.Error(err)
		}
	}
}

// A call of the Go client outlasts the restart of an HTTP service only with Retry. The service is back for the fifth request,
// which only a retried call makes.
func TestOnlyGoCallsWithRetryOutlastTheRestartOfAnHTTPService(t *testing.T) {
	t.Parallel()
	backend := newHTTPBackend(t)
	served := suite.Serve(t, suite.RealmYAML("realm1", suite.Everything)+serviceYAML(backend, "retries: 1", "idempotent: true", "reroute: true"))
	awaitCallees(t, 1, served.Router)
	caller, err := client.Dial(t.Context(), client.Config{Addresses: []string{suite.WebSocket(served.Router)}, Realm: "realm1"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(caller.Close)
	call := func(options any) error {
		ended := make(chan error, 1)
		go func() {
			_, err := caller.Call(t.Context(), suite.URI, options)
			ended <- err
		}()
		for _, status := range []int{502, retryLater, retryLater, retryLater, 200} {
			select {
			case request := <-backend.requests:
				request.answer(status, "")
			case err := <-ended:
				return err
			}
		}
		return <-ended
	}
	for _, c := range []struct {
		options any
		want    error
	}{
		{client.Options{"transaction_hash": "a"}, client.ErrCanceled},
		{client.CallOptions{TransactionHash: "b"}, client.ErrCanceled},
		{client.CallOptions{TransactionHash: "c", Retry: true}, nil},
	} {
		if err := call(c.options); !errors.Is(err, c.want) {
			t.Errorf("call with %+v: got error %v, want %v", c.options, err, c.want)
		}
	}
}
