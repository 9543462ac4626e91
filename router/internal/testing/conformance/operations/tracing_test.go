package operations_test

import (
	"context"
	"encoding/hex"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	common "go.opentelemetry.io/proto/otlp/common/v1"
	otlp "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/grpc"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// spans is an OpenTelemetry collector that keeps what it gets.
type spans struct {
	collector.UnimplementedTraceServiceServer
	mu       sync.Mutex
	received map[string]*otlp.Span // received is keyed by span name and replica.
}

func (s *spans) Export(_ context.Context, r *collector.ExportTraceServiceRequest) (*collector.ExportTraceServiceResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, from := range r.ResourceSpans {
		replica := ""
		for _, a := range from.Resource.Attributes {
			if a.Key == "service.instance.id" {
				replica = a.Value.GetStringValue()
			}
		}
		for _, scope := range from.ScopeSpans {
			for _, span := range scope.Spans {
				s.received[span.Name+" "+strings.ToLower(strings.TrimPrefix(span.Kind.String(), "SPAN_KIND_"))+" "+replica] = span
			}
		}
	}
	return &collector.ExportTraceServiceResponse{}, nil
}

func (s *spans) get(name string) *otlp.Span {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.received[name]
}

// A call whose caller sends a sampled trace context has a span at the caller's replica and one at the
// callee's, and the callee continues the trace. Other calls have none.
func TestSpansOfCalls(t *testing.T) {
	t.Parallel()
	ln, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	got, server := &spans{received: map[string]*otlp.Span{}}, grpc.NewServer()
	collector.RegisterTraceServiceServer(server, got)
	go func() { _ = server.Serve(ln) }()
	t.Cleanup(server.Stop)
	dev := suite.Start(t, 3, func(c *router.DevConfig) {
		c.Configure = func(_ int, c *v1alpha1.RouterConfiguration) {
			c.Tracing = &v1alpha1.Tracing{Endpoint: "http://" + ln.Addr().String()}
		}
	})
	const uri = "com.example.traced"
	contexts := make(chan string, 10)
	callee := suite.Join(t, dev, 1)
	_, err = callee.Register(uri, map[string]any{"concurrency": 1}, func(m *wamptest.Message) {
		context, _ := wamptest.Details(m)["_traceparent"].(string)
		contexts <- context
		time.AfterFunc(10*time.Millisecond, func() {
			if len(m.Args) > 0 {
				callee.Fail(m, m.Args[0].(string))
				return
			}
			callee.Yield(m)
		})
	})
	if err != nil {
		t.Fatal(err)
	}
	caller := suite.Join(t, dev, 2)
	const trace, parent = "0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"
	call := func(flags string, args ...any) <-chan *wamptest.Message {
		_, reply := caller.StartOptions(uri, map[string]any{"_traceparent": "00-" + trace + "-" + parent + "-" + flags, "_tracestate": "vendor=1"}, nil, args...)
		return reply
	}
	if _, err := caller.Await(call("00")); err != nil {
		t.Fatal(err)
	}
	if sent := <-contexts; !strings.Contains(sent, parent) {
		t.Errorf("a context that is not sampled reaches the callee as %q, want it unchanged", sent)
	}
	first, second := call("01"), call("01", "com.example.failed")
	if _, err := caller.Await(first); err != nil {
		t.Fatal(err)
	}
	if _, err := caller.Await(second); err == nil {
		t.Error("the second call did not fail")
	}
	names := []string{uri + " server dev-2", uri + " client dev-1", uri + " queued internal dev-2"}
	for i, name := range names { // Wait for the spans of the failed call, which are exported last.
		suite.Eventually(t, name, func() bool {
			span := got.get(name)
			return span != nil && (i == 2 || span.Status.Code == otlp.Status_STATUS_CODE_ERROR)
		})
	}
	whole, at := got.get(names[0]), got.get(names[1])
	if hex.EncodeToString(whole.TraceId) != trace || hex.EncodeToString(whole.ParentSpanId) != parent {
		t.Errorf("the span of the call does not continue the trace of its caller: %v", whole)
	}
	for _, name := range names {
		if span := got.get(name); span.TraceState != "vendor=1" || span.Attributes[0].Key != "rpc.system.name" {
			t.Errorf("the span lacks the state of its parent, or rpc.system.name: %v", span)
		}
	}
	for _, span := range []*otlp.Span{whole, at} {
		values := map[string]string{}
		for _, attribute := range span.Attributes {
			values[attribute.Key] = attribute.Value.GetStringValue()
		}
		if !strings.HasPrefix(values["server.address"], "127.") || values["rpc.response.status_code"] != "com.example.failed" {
			t.Errorf("the span of the failed call has the attributes %v, want a loopback server.address and the status com.example.failed", values)
		}
	}
	if string(at.ParentSpanId) != string(whole.SpanId) {
		t.Errorf("the span at the callee is not part of that of the call: %v", at)
	}
	if at.StartTimeUnixNano < whole.StartTimeUnixNano || at.EndTimeUnixNano > whole.EndTimeUnixNano {
		t.Error("the span at the callee begins before or ends after the span of the call")
	}
	<-contexts
	if sent := <-contexts; !strings.Contains(sent, hex.EncodeToString(at.SpanId)) {
		t.Errorf("the callee gets the context %q, not that of its span", sent)
	}

	// The spans of a call that its callee declines end as well.
	if _, err := caller.Await(call("01", wamp.ErrUnavailable)); err == nil {
		t.Error("a call without an available callee did not fail")
	}
	for name, reason := range map[string]string{names[0]: "unavailable", names[1]: wamp.ErrUnavailable} {
		suite.Eventually(t, name+" with "+reason, func() bool {
			return slices.ContainsFunc(got.get(name).Attributes, func(a *common.KeyValue) bool {
				return a.Key == "error.type" && a.Value.GetStringValue() == reason
			})
		})
	}
}
