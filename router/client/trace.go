package client

import (
	"context"

	"github.com/wamp-operator/wamp-operator/router/client/internal/inside"
)

func init() { inside.AnswerURI = answerURI }

// Tracer records spans. Package clientotel implements it for OpenTelemetry. Each method returns a function that ends the
// span.
type Tracer interface {
	// StartSending begins the span of a call or publication, and returns the trace context that is sent with it.
	StartSending(ctx context.Context, operation Operation) (TraceContext, func(error))
	// StartHandling begins the span of a handler as a child of parent, which came with the call or event. It returns the
	// handler's context.
	StartHandling(ctx context.Context, operation Operation, parent TraceContext) (context.Context, func(error))
}

// Operation describes the call or event that a span records.
type Operation struct {
	// URI is the called procedure or the event's topic.
	URI string
	// Declared is the URI or pattern of the handler's registration or subscription.
	Declared string
	IsEvent  bool
	// Address is the URL of the router. It is empty while a client with several addresses is not connected.
	Address string
}

// TraceContext holds the values of the W3C Trace Context headers traceparent and tracestate. Each may be empty.
type TraceContext struct{ Parent, State string }

// callKey is the context key under which a handler's context stores the *Message of its invocation or event.
type callKey struct{}

// Context returns a context with which calls and publications continue the event's trace. It is never canceled, unless a
// [Hook] has supplied a cancelable context.
func (e *Event) Context() context.Context {
	if e.ctx != nil {
		return e.ctx
	}
	return context.WithValue(context.Background(), callKey{}, &e.Message)
}

// startSending begins the span of a request, and adds its trace context to the options. The client must have a Tracer.
func (c *Client) startSending(ctx context.Context, operation Operation, body *outgoingContent) (end func(error)) {
	operation.Address = c.routerAddress()
	trace, end := c.cfg.Tracer.StartSending(ctx, operation)
	body.options = trace.addTo(body.options)
	return end
}

// routerAddress returns the address of the router that gets a new request, or "" while that is not known.
func (c *Client) routerAddress() string {
	if s := c.current.Load(); s != nil {
		return s.Address
	}
	if len(c.cfg.Addresses) == 1 {
		return c.cfg.Addresses[0]
	}
	return ""
}

// withTrace returns the options of a call or publication with the W3C Trace Context of the handler that makes it.
func withTrace(ctx context.Context, options Options) Options {
	call, _ := ctx.Value(callKey{}).(*Message)
	if call == nil || call.details.Raw == nil {
		return options
	}
	return call.traceContext().addTo(options)
}

// addTo returns a copy of options with the trace context added. Options that already contain a traceparent are returned
// unchanged. Routers accept the option names with and without a leading underscore.
func (t TraceContext) addTo(options Options) Options {
	if t.Parent == "" || options["_traceparent"] != nil || options["traceparent"] != nil {
		return options
	}
	trace := Options{"_traceparent": t.Parent}
	setOption(trace, "_tracestate", t.State)
	return merged(trace, options)
}

func (m *Message) traceContext() TraceContext {
	return TraceContext{Parent: traceDetail(m, "traceparent"), State: traceDetail(m, "tracestate")}
}

func traceDetail(call *Message, name string) string {
	value, ok := call.details.Str("_" + name)
	if !ok {
		value, _ = call.details.Str(name)
	}
	return value
}
