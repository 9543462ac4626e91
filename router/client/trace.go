package client

import "context"

// callKey is the key of the invocation's *Message in the context of a handler.
type callKey struct{}

// withTrace returns the options of a call or publication with the W3C Trace Context of the handler that makes it.
// Options that name a trace already are returned unchanged. Routers accept the names with and without the underscore.
func withTrace(ctx context.Context, options Options) Options {
	call, _ := ctx.Value(callKey{}).(*Message)
	if call == nil || call.details.Raw == nil || options["_traceparent"] != nil || options["traceparent"] != nil {
		return options
	}
	parent := traceDetail(call, "traceparent")
	if parent == "" {
		return options
	}
	trace := Options{"_traceparent": parent}
	setOption(trace, "_tracestate", traceDetail(call, "tracestate"))
	return merged(trace, options)
}

func traceDetail(call *Message, name string) string {
	value, ok := call.details.Str("_" + name)
	if !ok {
		value, _ = call.details.Str(name)
	}
	return value
}
