package dealer

import (
	"errors"
	"fmt"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// MetaProcedures are the procedures of the router itself, whose URIs begin with wamp.
type MetaProcedures interface {
	// Call runs in the goroutine that reads the caller's connection. Its arguments are valid only
	// during the call. An error is a *cluster.Error.
	Call(caller *session.Session, procedure string, options wamp.Dict, p wamp.Payload) (result wamp.Payload, err error)
	// RemoveCallee requests the removal of a registration from a callee, on this or another
	// replica. It does not wait for the removal.
	RemoveCallee(registration, callee wamp.ID, reason string)
}

// slowMetaProcedures are MetaProcedures of which some answer later. Start reports false for the others.
type slowMetaProcedures interface {
	Start(caller *session.Session, procedure string, p wamp.Payload, done func(wamp.Payload, error)) bool
}

func isMeta(uri string) bool { return strings.HasPrefix(uri, "wamp.") }

// callMeta answers a call of a wamp. procedure.
func (cl *Client) callMeta(m *wamp.Message) {
	if cl.dealer.meta == nil {
		cl.refuseCall(m.Request, wamp.ErrNoSuchProcedure, fmt.Sprintf("the router has no procedure %q", m.URI))
		return
	}
	cl.session.Via().BeforeWait() // a procedure may take a while
	cl.callsOpen.Add(1)
	c := &call{client: cl, request: m.Request}
	if slow, ok := cl.dealer.meta.(slowMetaProcedures); !ok || !slow.Start(cl.session, m.URI, m.Payload, c.answerMeta) {
		c.answerMeta(cl.dealer.meta.Call(cl.session, m.URI, m.Dict, m.Payload))
	}
}

func (c *call) answerMeta(result wamp.Payload, err error) {
	if err != nil {
		var refusal *cluster.Error
		if !errors.As(err, &refusal) {
			refusal = &cluster.Error{URI: wamp.ErrUnavailable, Message: err.Error()}
		}
		c.Answer(failure(refusal.URI, refusal.Message))
		return
	}
	c.Answer(&cluster.Answer{Payload: result})
}
