package dealer

import (
	"cmp"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// traceInvocation starts the span of an invocation, and returns details with the span's trace context.
func (cl *calleeSide) traceInvocation(inv *invocation, d *calls.Delivery, details wamp.Dict) wamp.Dict {
	key, parent := traceOf(details)
	inv.span = cl.dealer.tracerFor(details).Invocation(parent, cl.dealer.name, calledURI(inv.registration, d))
	if inv.span == nil {
		return details
	}
	inv.span.SetServer(cl.session.Info().Peer)
	return withTrace(formatToExtend(cl.session, details), details, key, inv.span.Context())
}

// calledURI returns a copy of the URI that was called.
func calledURI(reg *registration, d *calls.Delivery) string {
	return strings.Clone(cmp.Or(d.URI, reg.uri))
}
