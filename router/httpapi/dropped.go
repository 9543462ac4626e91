package httpapi

import (
	"context"
	"errors"

	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/transport"
)

// reportDrop reports a request whose response the router has cut off. An event stream, or a response that has begun, cannot
// carry an error, so only the log can name the reason. Call it before the request's context is canceled for cleanup.
func (q *request) reportDrop() {
	if cause := q.dropCause(); cause != nil {
		q.report(session.ConnectionDropped, "HTTP response ended: "+cause.Error())
	}
}

// dropCause returns why the router has cut off the response. It returns nil if the response is complete, the client has left,
// or the router stops.
func (q *request) dropCause() error {
	switch cause := context.Cause(q.ctx); {
	case errors.Is(cause, transport.ErrOverflow), errors.Is(cause, errNoMemory), errors.Is(cause, errRevoked):
		return cause
	case q.output.timedOut && !errors.Is(cause, errStopped):
		return transport.ErrStalled
	}
	return nil
}

// report passes the reason why the router has refused or ended the request to the callback that logs ended sessions.
func (q *request) report(reason, message string) {
	ended := q.server.cfg.Sessions.Ended
	if ended == nil {
		return
	}
	e := session.Ending{Peer: q.r.Info().Peer, Reason: reason, Message: message}
	if q.session != nil && q.session.Open() {
		e.Realm = q.session.Realm
		e.Session = q.session.ID
		e.AuthID = q.session.Identity.AuthID
	}
	ended(e)
}
