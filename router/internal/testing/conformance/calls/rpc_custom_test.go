package calls_test

import (
	"maps"
	"reflect"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// The trace context and other custom options of a call reach the callee unchanged. Other unknown options are dropped.
func TestCustomOptions(t *testing.T) {
	t.Parallel()
	forEachCalleeReplica(t, func(t *testing.T, dev *router.Dev, calleeAt, callerAt int) {
		uri, callee, caller := suite.FreshURI(), suite.Join(t, dev, calleeAt), suite.Join(t, dev, callerAt)
		details := make(chan map[string]any, 1)
		if _, err := callee.Register(uri, nil, func(m *wamptest.Message) {
			details <- wamptest.Details(m)
			callee.Yield(m)
		}); err != nil {
			t.Fatal(err)
		}
		want := map[string]any{
			"_traceparent": "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01", "_tracestate": "a=1", "_tenant": map[string]any{"name": "shop"},
			"traceparent": "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01",
		}
		options := map[string]any{"unknown": 1, "ppt_scheme": "", "_a": "too short"}
		maps.Copy(options, want)
		_, answer := caller.StartOptions(uri, options, nil)
		if _, err := caller.Await(answer); err != nil {
			t.Fatal(err)
		}
		if got := <-details; !reflect.DeepEqual(got, want) {
			t.Errorf("INVOCATION.Details are %v, want %v", got, want)
		}
		callee.Kill()
	})
}
