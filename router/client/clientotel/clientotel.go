// Package clientotel records the calls, publications and handlers of a client as spans of OpenTelemetry:
//
//	service := client.NewService(clientotel.Configure)
//
// It is a separate package, so that programs without tracing do not link OpenTelemetry.
//
// The span of a handler is named after its registration or subscription. A sender does not know which pattern its URI
// matches, so its spans are named "call" and "publish". That keeps the number of span names small even if URIs contain
// device ids. The URI is in the attribute rpc.method or messaging.destination.name.
package clientotel

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/client/internal/inside"
)

const (
	scope        = "github.com/wamp-operator/wamp-operator/router/client"
	parentHeader = "traceparent"
	stateHeader  = "tracestate"
)

// Configure sets cfg.Tracer to a tracer that uses OpenTelemetry's global TracerProvider. The provider may be registered
// later.
func Configure(cfg *client.Config) { cfg.Tracer = NewTracer(otel.GetTracerProvider()) }

// NewTracer returns a value for Config.Tracer. It sends W3C Trace Context, which routers read, whatever propagator the
// program has registered.
func NewTracer(provider trace.TracerProvider) client.Tracer { return tracer{provider.Tracer(scope)} }

type tracer struct{ trace.Tracer }

func (t tracer) StartSending(ctx context.Context, operation client.Operation) (client.TraceContext, func(error)) {
	name, kind := "call", trace.SpanKindClient
	if operation.IsEvent {
		name, kind = "publish", trace.SpanKindProducer
	}
	ctx, span := t.Start(ctx, name, trace.WithSpanKind(kind), attributesOf(operation, "publish"))
	headers := propagation.MapCarrier{}
	propagation.TraceContext{}.Inject(ctx, headers)
	return client.TraceContext{Parent: headers[parentHeader], State: headers[stateHeader]}, spanEnder(span, operation, errorURI)
}

func (t tracer) StartHandling(ctx context.Context, operation client.Operation, parent client.TraceContext) (context.Context, func(error)) {
	kind := trace.SpanKindServer
	if operation.IsEvent {
		kind = trace.SpanKindConsumer
	}
	ctx = propagation.TraceContext{}.Extract(ctx, propagation.MapCarrier{parentHeader: parent.Parent, stateHeader: parent.State})
	ctx, span := t.Start(ctx, cmp.Or(operation.Declared, "*"), trace.WithSpanKind(kind), attributesOf(operation, "process"))
	return ctx, spanEnder(span, operation, func(err error) string { return inside.AnswerURI(err, ctx.Err()) })
}

// attributesOf returns the initial attributes of the operation's span. verb is the messaging.operation.name, which only
// events have.
func attributesOf(operation client.Operation, verb string) trace.SpanStartOption {
	attributes := []attribute.KeyValue{attribute.String("rpc.system.name", "wamp"), attribute.String("rpc.method", operation.URI)}
	if operation.IsEvent {
		attributes = []attribute.KeyValue{
			attribute.String("messaging.system", "wamp"), attribute.String("messaging.destination.name", operation.URI),
			attribute.String("messaging.operation.name", verb),
		}
	}
	if router, err := url.Parse(operation.Address); err == nil && operation.Address != "" {
		attributes = append(attributes, attribute.String("server.address", cmp.Or(router.Hostname(), router.Path))) // the URL of a Unix socket has a path instead of a host
	}
	return trace.WithAttributes(attributes...)
}

// spanEnder returns a function that ends span. It records only the URI or type of an error, because the error's text may
// contain user data. statusOf returns the status code of a failed call, or "" if the call got no answer.
func spanEnder(span trace.Span, operation client.Operation, statusOf func(error) string) func(error) {
	return func(err error) {
		defer span.End()
		status := "OK"
		if err != nil {
			status = statusOf(err)
			kind := cmp.Or(errorURI(err), fmt.Sprintf("%T", err))
			span.SetAttributes(attribute.String("error.type", kind))
			span.SetStatus(codes.Error, kind)
		}
		if !operation.IsEvent && status != "" {
			span.SetAttributes(attribute.String("rpc.response.status_code", status))
		}
	}
}

// errorURI returns the URI of an error, or "" if it has none.
func errorURI(err error) string {
	if answer, ok := errors.AsType[*client.Error](err); ok && answer != nil {
		return answer.URI
	}
	return ""
}
