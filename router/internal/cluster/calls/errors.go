package calls

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/tinylib/msgp/msgp"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// procedureName returns the procedure of a call, for error messages.
func (rt *Router) procedureName(r *routing) string {
	if r.uri != "" {
		return r.uri
	}
	p, ok := rt.table.Procedures.Get(r.procedure)
	if ok {
		return p.Key.URI
	}
	return "the procedure"
}

// failNoProcedure fails r with wamp.error.no_such_procedure.
func (rt *Router) failNoProcedure(r *routing) {
	why := rt.whyUnserved(r)
	if why != "" {
		r.fail(wamp.ErrNoSuchProcedure, why)
		return
	}
	text := "no callee has registered " + quote(rt.procedureName(r))
	hold := rt.holdTime(r)
	switch {
	case r.lostAttempts > 0:
		text += fmt.Sprintf(" within %v", hold)
	case hold > 0:
		text += fmt.Sprintf(" within %v, the hold that is declared for it", hold)
	}
	r.fail(wamp.ErrNoSuchProcedure, text)
}

// whyUnserved returns why a procedure that has callees gets no calls, or "" if it has none or is served.
func (rt *Router) whyUnserved(r *routing) string {
	p, ok := rt.table.Find(r.calledKey())
	if !ok {
		p = rt.table.MatchPattern(r.realm, r.uri)
	}
	if p == nil {
		return ""
	}
	v := p.Callees()
	if len(v.Entries) == 0 || v.Served() {
		return ""
	}
	service, follows := v.Follows()
	if follows {
		election, ok := rt.table.Find(service)
		if ok && election.Callees().Served() {
			return fmt.Sprintf("the active instance of the service %s has not registered %q, and standbys get no calls", service.ServiceID(), p.Key.URI)
		}
		barred := func(e *registry.Entry) bool { return e.Standing().Barred }
		if ok && election.Callees().Find(barred) != nil {
			return fmt.Sprintf("no instance of the service %s can become active: each is drained, or its role may not register all procedures", service.ServiceID())
		}
	}
	return fmt.Sprintf("every instance that has registered %q is drained (spec.traffic)", p.Key.URI)
}

// failDrained fails r because spec.traffic drains all instances.
func (rt *Router) failDrained(r *routing) {
	r.fail(wamp.ErrNoAvailableCallee, fmt.Sprintf("every instance that has registered %q is drained (spec.traffic)", rt.procedureName(r)))
}

// failNoneAvailable fails r because all callees have declined it.
func (rt *Router) failNoneAvailable(r *routing) {
	a := r.failure(wamp.ErrNoAvailableCallee, fmt.Sprintf("every callee of %q answered that it is not available", rt.procedureName(r)))
	a.Declined = true
	r.caller.Answer(a)
}

// failTimeout fails r because no callee became reachable in time.
func (rt *Router) failTimeout(r *routing) {
	waited := max(waiting.RouteWait, rt.holdTime(r))
	r.fail(wamp.ErrNoAvailableCallee, fmt.Sprintf(
		"no callee of %q could take the call within %v: their routers, or the one that chooses among them, cannot be reached", rt.procedureName(r), waited))
}

// fail answers a local caller's call with the error uri. If an earlier attempt was lost with its callee, the error is
// wamp.error.canceled instead, since that callee may have executed the call.
func (r *routing) fail(uri, text string) { r.caller.Answer(r.failure(uri, text)) }

// failure builds the ERROR for a call that fails with uri and text. It is wamp.error.canceled if an earlier attempt was
// lost.
func (r *routing) failure(uri, text string) *Answer {
	if r.lostAttempts > 0 {
		uri = wamp.ErrCanceled
		text = "the call was lost with its callee, and could not be sent to another one: " + text
	}
	return &Answer{Via: r.writeBatch, Error: uri, Payload: wampext.RefusalPayload(uri, text)}
}

func answerError(caller Caller, uri, text string) {
	caller.Answer(&Answer{Error: uri, Payload: textPayload(text)})
}

// answerLost fails a call that a callee has or may have received, with wamp.error.canceled.
func answerLost(caller Caller, text string) {
	caller.Answer(&Answer{Error: wamp.ErrCanceled, Lost: true, Payload: textPayload(text)})
}

func textPayload(text string) wamp.Payload {
	list := msgp.AppendArrayHeader(make([]byte, 0, 1+msgp.StringPrefixSize+len(text)), 1)
	return wamp.Payload{Format: wamp.MessagePack, Args: msgp.AppendString(list, strings.ToValidUTF8(text, "\uFFFD"))}
}

// quote is like strconv.Quote, but faster for ordinary URIs. Speed matters because a client can cause an error message with
// each call.
func quote(s string) string {
	for i := range len(s) {
		c := s[i]
		if c < ' ' || c > '~' || c == '"' || c == '\\' {
			return strconv.Quote(s)
		}
	}
	return `"` + s + `"`
}
