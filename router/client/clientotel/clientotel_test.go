package clientotel_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"go.opentelemetry.io/otel/attribute"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/noop"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/client/clientotel"
	"github.com/wamp-operator/wamp-operator/router/client/clienttest"
)

func newService(provider trace.TracerProvider) *client.Service {
	return client.NewService(func(cfg *client.Config) { cfg.Tracer = clientotel.NewTracer(provider) })
}

func TestSpansFormOneTrace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		recorder := tracetest.NewSpanRecorder()
		provider := sdk.NewTracerProvider(sdk.WithSpanProcessor(recorder))
		service := newService(provider)
		service.Procedure("com.devices.", func(ctx context.Context, _ *client.Invocation) (any, error) {
			if err := service.Publish(ctx, "com.news.17", client.PublishOptions{IncludeMe: true}); err != nil {
				return nil, err
			}
			return nil, &client.Error{URI: "com.error.offline", Args: []any{"secret"}}
		}, client.RegisterOptions{Match: client.MatchPrefix})
		service.Subscribe("com.news.", func(e *client.Event) {
			service.Client().Go(e.Context(), func(*client.Result, error) {}, "com.missing")
		}, client.SubscribeOptions{Match: client.MatchPrefix})
		clienttest.New(t, service)

		ctx, request := provider.Tracer("").Start(t.Context(), "GET /")
		if _, err := service.Call(ctx, "com.devices.17.reboot"); err == nil {
			t.Error("Call() succeeded, want the handler's error")
		}
		request.End()
		synctest.Wait()

		var chain []string
		for parent := request.SpanContext().SpanID(); ; {
			spans := recorder.Ended()
			at := slices.IndexFunc(spans, func(s sdk.ReadOnlySpan) bool { return s.Parent().SpanID() == parent })
			if at < 0 {
				break
			}
			s := spans[at]
			chain = append(chain, fmt.Sprintf("%v %s %s (%s)", s.SpanKind(), s.Name(), s.Attributes()[1].Value.AsString(), s.Status().Description))
			parent = s.SpanContext().SpanID()
		}
		want := []string{
			"client call com.devices.17.reboot (com.error.offline)",
			"server com.devices. com.devices.17.reboot (com.error.offline)",
			"producer publish com.news.17 ()",
			"consumer com.news. com.news.17 ()",
			"client call com.missing (wamp.error.no_such_procedure)",
		}
		if !slices.Equal(chain, want) || len(recorder.Ended()) != len(want)+1 {
			t.Errorf("%d spans, with the chain %q, want %d and %q", len(recorder.Ended()), chain, len(want)+1, want)
		}
	})
}

func TestGoPublishHasASpan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		recorder := tracetest.NewSpanRecorder()
		service := newService(sdk.NewTracerProvider(sdk.WithSpanProcessor(recorder)))
		c := clienttest.New(t, service)
		done := make(chan error)
		service.Client().GoPublish(t.Context(), func(err error) { done <- err }, "com.news")
		if err := <-done; err != nil || len(recorder.Ended()) != 1 {
			t.Fatalf("got the error %v and %d spans, want no error and one span", err, len(recorder.Ended()))
		}
		parent, _ := c.Published()[0].Details()["_traceparent"].(string)
		if span := recorder.Ended()[0]; span.SpanKind() != trace.SpanKindProducer || !strings.Contains(parent, span.SpanContext().SpanID().String()) {
			t.Errorf("the span %q was sent as %q, want the publication's span with its id", span.Name(), parent)
		}
	})
}

func TestTraceIsPassedOnWithoutAProvider(t *testing.T) {
	for _, service := range []*client.Service{client.NewService(), newService(noop.NewTracerProvider())} {
		service.Subscribe("com.news", func(e *client.Event) { _ = service.Publish(e.Context(), "com.seen") })
		c := clienttest.New(t, service)
		const parent = "00-aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa-bbbbbbbbbbbbbbbb-01"
		c.Publish("com.news", client.Options{"_traceparent": parent, "_tracestate": "vendor=1"})
		if details := c.Published()[0].Details(); details["_traceparent"] != parent || details["_tracestate"] != "vendor=1" {
			t.Errorf("the event has the options %v, want the incoming _traceparent and _tracestate", details)
		}
	}
}

func TestSpansNameRouterStatusAndOperation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		recorder := tracetest.NewSpanRecorder()
		service := newService(sdk.NewTracerProvider(sdk.WithSpanProcessor(recorder)))
		service.Use(func(ctx context.Context, call *client.Incoming, next func(context.Context) error) error {
			if !trace.SpanFromContext(ctx).IsRecording() {
				t.Errorf("the hook of %s runs outside the span", call.URI)
			}
			return next(ctx)
		})
		service.Procedure("com.echo", client.Func(func(_ context.Context, _ *client.Invocation, n int) (int, error) { return n, nil }))
		service.Subscribe("com.news", func(*client.Event) {})
		clienttest.New(t, service)
		_, _ = service.Call(t.Context(), "com.echo", 1)
		_, _ = service.Call(t.Context(), "com.echo", "one")
		_ = service.Publish(t.Context(), "com.news", client.PublishOptions{IncludeMe: true})
		synctest.Wait()

		var got []string
		for _, span := range recorder.Ended() {
			attributes := attribute.NewSet(span.Attributes()...)
			status, _ := attributes.Value("rpc.response.status_code")
			operation, _ := attributes.Value("messaging.operation.name")
			got = append(got, fmt.Sprintf("%v %s%s", span.SpanKind(), status.AsString(), operation.AsString()))
			if server, _ := attributes.Value("server.address"); server.AsString() != "clienttest.invalid" {
				t.Errorf("the %v span has the server %q, want clienttest.invalid", span.SpanKind(), server.AsString())
			}
		}
		slices.Sort(got)
		want := []string{
			"client OK", "client wamp.error.invalid_argument", "consumer process", "producer publish", "server OK", "server wamp.error.invalid_argument",
		}
		if !slices.Equal(got, want) {
			t.Errorf("spans = %q, want %q", got, want)
		}
	})
}
