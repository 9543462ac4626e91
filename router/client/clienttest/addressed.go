package clienttest

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// instanceOption is the REGISTER option that carries the instance name of a fake callee. All fake callees share one session,
// so a call that is addressed to one of them names its registration id in place of a session id.
const instanceOption = "x_instance"

// StandInAs is like [Client.StandIn], but gives the fake callee an instance name, so that a procedure can have several. It
// replaces only a fake with that name. A call that names no instance goes to the latest fake.
func (c *Client) StandInAs(instance, uri string, handler client.Handler, options ...client.RegisterOptions) {
	c.t.Helper()
	all := client.Options{}
	if len(options) > 0 {
		all = options[len(options)-1].Options()
	}
	all[instanceOption] = instance
	_, err := c.driver.Client().Register(c.t.Context(), uri, handler, all)
	c.must(err)
}

// CallAll calls every callee of a procedure: the service under test, or else the fake callees that the test has registered.
// It accepts the same arguments as [client.Client.CallAll].
func (c *Client) CallAll(procedure string, args ...any) ([]client.Outcome, error) {
	return c.driver.Client().CallAll(c.t.Context(), procedure, args...)
}

func instanceIn(hello *wamp.Message) string {
	value, _ := hello.Dict.Get("authextra")
	extra, _ := value.Dict()
	instance, _ := extra.Str("instance")
	return instance
}

// calleesOf returns the callees of uri: the registration of the service under test, or the latest fake callee for each
// instance name.
func (r *router) calleesOf(uri string) (pool []*binding) {
	best := r.bestMatch(uri)
	for _, b := range r.registrations {
		if best != nil && b.peer == best.peer && b.uri == best.uri && b.match == best.match {
			pool = slices.DeleteFunc(pool, func(earlier *binding) bool { return earlier.instance == b.instance })
			pool = append(pool, b)
		}
	}
	return pool
}

// calleeBySession returns the callee of uri that findCallees lists under the given session id, or nil.
func (r *router) calleeBySession(uri string, session wamp.ID) *binding {
	for _, b := range r.calleesOf(uri) {
		if b.id == session {
			return b
		}
	}
	return nil
}

// findCallees answers a call of wamp.registration.find_callees, which lists the callees of a procedure.
func (r *router) findCallees(from *peer, m *wamp.Message) {
	args, _ := wamp.Value{Format: m.Payload.Format, Raw: m.Payload.Args}.Walk()
	first, _ := args.Next()
	uri, _ := first.Str()
	instance, _ := wamp.Dict{Format: m.Payload.Format, Raw: m.Payload.Kwargs}.Str(wampext.AddressedInstanceKey)
	var callees []wampext.Addressee
	for _, b := range r.calleesOf(uri) {
		callees = append(callees, wampext.Addressee{Session: b.id, Instance: b.instance})
	}
	list, refusal := wampext.AddressedAnswer(uri, callees, instance)
	if refusal != nil {
		from.refuseCall(m, refusal.URI, refusal.Text)
		return
	}
	from.send(wamp.Message{Type: wamp.Result, Request: m.Request, Payload: wamp.MustPayload(from.format, []any{list}, nil)}, nil)
}
