package dealer

import (
	"github.com/wamp-operator/wamp-operator/router/internal/tracing"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// SetTracer sets the tracer that records the spans of calls. Call it before the first session joins.
func (d *Dealer) SetTracer(t *tracing.Tracer) { d.tracer = t }

// tracerFor returns the tracer for the spans of a message with these options or details.
func (d *Dealer) tracerFor(details wamp.Dict) *tracing.Tracer {
	return d.tracer.WithState(tracing.ContextState(details))
}

// traceKey is the option of CALL, and the detail of INVOCATION, with the trace context.
const traceKey = "_traceparent"

// traceOf returns the trace context in options or details, and its key.
func traceOf(d wamp.Dict) (key, parent string) {
	if hasEntries(d) {
		for _, key := range []string{traceKey, traceKey[1:]} {
			value, ok := d.Get(key)
			if ok {
				parent, _ = value.Str()
				return key, parent
			}
		}
	}
	return traceKey, ""
}

// withTrace returns a copy of details in which key is set to the trace context.
func withTrace(f wamp.Format, details wamp.Dict, key, context string) wamp.Dict {
	w := wamp.StartDict(f, nil)
	for name, value := range details.All() {
		if name != key {
			w.Value(name, value)
		}
	}
	w.Str(key, context)
	return w.Dict()
}
