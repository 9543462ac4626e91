// Package clientotel records the calls, publications and handlers of a client as spans of OpenTelemetry:
//
//	service := client.NewService(clientotel.Configure)
//
// It is a package of its own, so that other programs do not link OpenTelemetry.
//
// The span of a handler is named after its registration or subscription. A sender does not know which pattern its URI
// matches, so its spans are named call and publish. Thus URIs with the ids of devices add no names. The URI is in the attribute
// rpc.method or messaging.destination.name.
package clientotel

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"github.com/wamp-operator/wamp-operator/router/client"
)

const (
	scope        = "github.com/wamp-operator/wamp-operator/router/client"
	parentHeader = "traceparent"
	stateHeader  = "tracestate"
)

// Configure sets the Tracer of a configuration to that of the global provider, which may be registered later.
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
	ctx, span := t.Start(ctx, name, trace.WithSpanKind(kind), attributesOf(operation))
	headers := propagation.MapCarrier{}
	propagation.TraceContext{}.Inject(ctx, headers)
	return client.TraceContext{Parent: headers[parentHeader], State: headers[stateHeader]}, ending(span)
}

func (t tracer) StartHandling(ctx context.Context, operation client.Operation, parent client.TraceContext) (context.Context, func(error)) {
	kind := trace.SpanKindServer
	if operation.IsEvent {
		kind = trace.SpanKindConsumer
	}
	ctx = propagation.TraceContext{}.Extract(ctx, propagation.MapCarrier{parentHeader: parent.Parent, stateHeader: parent.State})
	ctx, span := t.Start(ctx, cmp.Or(operation.Declared, "*"), trace.WithSpanKind(kind), attributesOf(operation))
	return ctx, ending(span)
}

func attributesOf(operation client.Operation) trace.SpanStartOption {
	if operation.IsEvent {
		return trace.WithAttributes(attribute.String("messaging.system", "wamp"), attribute.String("messaging.destination.name", operation.URI))
	}
	return trace.WithAttributes(attribute.String("rpc.system.name", "wamp"), attribute.String("rpc.method", operation.URI))
}

// ending returns the function that ends a span. It records only the URI or type of an error, whose text can have users' data.
func ending(span trace.Span) func(error) {
	return func(err error) {
		defer span.End()
		if err == nil {
			return
		}
		kind := fmt.Sprintf("%T", err)
		if answer, ok := errors.AsType[*client.Error](err); ok && answer != nil {
			kind = answer.URI
		}
		span.SetAttributes(attribute.String("error.type", kind))
		span.SetStatus(codes.Error, kind)
	}
}
