package httpapi

import (
	"context"
	"errors"

	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/transport"
)

// reportDrop reports a request whose response the router has cut off. An event stream, or a response that has begun, cannot
// carry an error, so only the log can name the reason. Call it before the request's context is canceled for cleanup.
func (req *request) reportDrop() {
	if cause := req.dropCause(); cause != nil {
		req.report(session.ConnectionDropped, "HTTP response ended: "+cause.Error())
	}
}

// dropCause returns why the router has cut off the response. It returns nil if the response is complete, the client has left,
// or the router stops.
func (req *request) dropCause() error {
	switch cause := context.Cause(req.ctx); {
	case errors.Is(cause, transport.ErrOverflow), errors.Is(cause, errNoMemory), errors.Is(cause, errRevoked):
		return cause
	case req.output.timedOut && !errors.Is(cause, errStopped):
		return transport.ErrStalled
	}
	return nil
}

// report passes the reason why the router has refused or ended the request to the callback that logs ended sessions.
func (req *request) report(reason, message string) {
	ended := req.server.cfg.Sessions.Ended
	if ended == nil {
		return
	}
	e := session.Ending{Peer: req.r.Info().Peer, Reason: reason, Message: message}
	if req.session != nil && req.session.Open() {
		e.Realm = req.session.Realm
		e.Session = req.session.ID
		e.AuthID = req.session.Identity.AuthID
	}
	ended(e)
}
