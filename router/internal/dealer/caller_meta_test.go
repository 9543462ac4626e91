package dealer

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// procedures answers calls of meta procedures with a function.
type procedures func(procedure string) (wamp.Payload, error)

func (f procedures) Call(_ *session.Session, procedure string, _ wamp.Dict, _ wamp.Payload) (wamp.Payload, error) {
	return f(procedure)
}

func (procedures) Start(*session.Session, string, wamp.Payload, func(wamp.Payload, error)) (func(), bool) {
	return nil, false
}

func (f procedures) RemoveCallee(wamp.ID, wamp.ID, string) {}

// Calls of meta procedures, whose URIs begin with "wamp.", never reach the cluster.
func TestMetaProcedures(t *testing.T) {
	p := join(t, &realm{call: func(c *calls.Call) calls.Waiter {
		t.Errorf("%s went to the cluster", c.URI)
		return nil
	}})
	call := func(request wamp.ID) {
		p.Call(&wamp.Message{Type: wamp.Call, Request: request, URI: "wamp.session.count"})
	}
	call(1)
	p.dealer.meta = procedures(func(string) (wamp.Payload, error) { return wamp.MustPayload(wamp.JSON, []any{5}, nil), nil })
	call(2)
	p.dealer.meta = procedures(func(string) (wamp.Payload, error) {
		return wamp.Payload{}, &registry.Error{URI: wamp.ErrNoSuchSession, Message: "none"}
	})
	call(3)
	sent := p.conn.Sent()
	if types(sent) != "ERROR RESULT ERROR" || sent[0].URI != wamp.ErrNoSuchProcedure || sent[1].Args[0] != int64(5) || sent[2].URI != wamp.ErrNoSuchSession {
		t.Errorf("sent %s, want no_such_procedure, the result 5, and no_such_session", types(sent))
	}
	if results, failures := p.Answered(); results != 1 || failures != 2 {
		t.Errorf("Answered() = %d results, %d failures, want 1 and 2", results, failures)
	}
}
