package dealer

import (
	"strings"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// trace starts the span of a call, and adds the span's trace context to the details for the callee.
func (cl *callerSide) trace(c *call, m *wamp.Message) {
	key, parent := traceOf(m.Dict)
	span := cl.dealer.tracerFor(m.Dict).Call(parent, cl.dealer.name, strings.Clone(m.URI))
	if span == nil {
		return
	}
	span.SetServer(cl.session.Info().Local)
	if c.extras == nil {
		c.extras = &callExtras{}
	}
	c.extras.span = span
	cl.call.Details = withTrace(cl.session.Format(), cl.call.Details, key, span.Context())
}
