package tracing

import (
	"context"
	"net/http"

	"go.opentelemetry.io/otel/propagation"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file finds the W3C Trace Context in the options or details of a message.

// IsContextKey reports whether key is an option of the trace context. The leading underscore is optional, since some clients cannot
// set options that begin with one.
func IsContextKey(key string) bool {
	return key == "_traceparent" || key == "_tracestate" || key == "traceparent" || key == "tracestate"
}

// ContextState returns the W3C tracestate in a message's options or details, or "".
func ContextState(d wamp.Dict) string { return field(d, "_tracestate") }

// InjectContext copies the trace context from a message's options or details d to the HTTP headers h. It ignores a malformed
// context.
func InjectContext(h http.Header, d wamp.Dict) {
	var w3c propagation.TraceContext
	ctx := w3c.Extract(context.Background(), propagation.MapCarrier{"traceparent": field(d, "_traceparent"), "tracestate": ContextState(d)})
	w3c.Inject(ctx, propagation.HeaderCarrier(h))
}

func field(d wamp.Dict, key string) string {
	text, ok := d.Str(key)
	if !ok {
		text, _ = d.Str(key[1:])
	}
	return text
}
