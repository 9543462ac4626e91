package cluster

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/tinylib/msgp/msgp"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Retry routes a call of an idempotent procedure again, after an answer that was marked as Lost. It
// never blocks and may be called from any goroutine. c and what it points to must not change until
// the call has ended. The lost callee has used its turn of a rotation, so the call gets the next
// one. If no callee takes the call within 10 s, the answer is wamp.error.canceled, since the lost
// callee may have executed the call.
func (r *Realm) Retry(c *Call) {
	route := r.routing(c)
	route.must, route.owned, route.order = true, true, nil
	r.node.calls.wait(route)
}

// describeIdempotent informs the caller's dealer that the procedure is declared idempotent. That is
// necessary if the call goes to the owner because this replica knows no callee. It returns what the
// call must wait for before it can be sent.
func (x *calls) describeIdempotent(r *routing) Waiter {
	if r.describe == nil {
		return nil
	}
	d := x.table.Declaration(registry.ProcedureKey{Realm: r.realm, Match: registry.Exact, URI: r.uri})
	if d == nil || !d.Idempotent {
		return nil
	}
	_, room := r.describe.Describe(r.describe, registry.Idempotent)
	r.must = r.describe.Must
	return room
}

// procedureName returns the procedure of a call, for error messages.
func (x *calls) procedureName(r *routing) string {
	if r.uri != "" {
		return r.uri
	}
	if p, ok := x.table.Procedures.Get(r.procedure); ok {
		return p.Key.URI
	}
	return "the procedure"
}

// failNoProcedure answers a call because there is no callee.
func (x *calls) failNoProcedure(r *routing) {
	text := "no callee has registered " + quote(x.procedureName(r))
	switch hold := x.holdTime(r); {
	case r.lost > 0:
		text += fmt.Sprintf(" within %v", hold)
	case hold > 0:
		text += fmt.Sprintf(" within %v, the hold that is declared for it", hold)
	}
	r.fail(wamp.ErrNoSuchProcedure, text)
}

// failNoneAvailable answers a call because all callees have refused it.
func (x *calls) failNoneAvailable(r *routing) {
	r.fail(wamp.ErrNoAvailableCallee, fmt.Sprintf(
		"every callee of %q answered that it is not available", x.procedureName(r)))
}

// failTimeout answers a call that has waited too long.
func (x *calls) failTimeout(r *routing) {
	waited := max(routeWait, x.holdTime(r))
	r.fail(wamp.ErrNoAvailableCallee, fmt.Sprintf(
		"no callee of %q could take the call within %v: their replicas, or the one that chooses among them, cannot be reached", x.procedureName(r), waited))
}

// fail answers a call that finds no callee. If a callee had it before, the error is
// wamp.error.canceled, since that callee may have executed it.
func (r *routing) fail(uri, text string) {
	if r.lost > 0 {
		uri, text = wamp.ErrCanceled, "the call was lost with its callee, and could not be sent to another one: "+text
	}
	r.caller.Answer(&Answer{Via: r.via, Error: uri, Payload: sentence(text)})
}

func answerError(caller Caller, uri, text string) {
	caller.Answer(&Answer{Error: uri, Payload: sentence(text)})
}

// answerLost answers a call that a callee had, or may have had.
func answerLost(caller Caller, text string) {
	caller.Answer(&Answer{Error: wamp.ErrCanceled, Lost: true, Payload: sentence(text)})
}

func sentence(text string) wamp.Payload {
	list := msgp.AppendArrayHeader(make([]byte, 0, 1+msgp.StringPrefixSize+len(text)), 1)
	return wamp.Payload{Format: wamp.MessagePack, Args: msgp.AppendString(list, strings.ToValidUTF8(text, "\uFFFD"))}
}

// quote is strconv.Quote, and faster for usual URIs. A client can cause such an error with each message.
func quote(s string) string {
	for i := range len(s) {
		if c := s[i]; c < ' ' || c > '~' || c == '"' || c == '\\' {
			return strconv.Quote(s)
		}
	}
	return `"` + s + `"`
}

// Reroute returns a call from a callee here that has answered that it is not available (WAMP
// advanced profile, "Call Rerouting"). The call is sent to another callee. The delivery must own
// what it points to.
func (r *Realm) Reroute(d *Delivery) { r.takeBack(d, refusedUnavailable) }

// Return returns a call that waited for a callee here that is leaving. The callee has not received
// it, so the call can be sent to any other one. The delivery must own what it points to.
func (r *Realm) Return(d *Delivery) { r.takeBack(d, refusedGone) }

func (r *Realm) takeBack(d *Delivery, why refusal) {
	x := r.node.calls
	if c, ok := d.Caller.(*remoteCaller); ok {
		c.forget()
		f := frame{
			kind: frameRefused, reason: why, call: c.call, procedure: uint64(d.Registration), stamp: d.Stamp, text: d.URI,
			flags: d.Flags &^ Queue, timeout: d.Timeout, skips: packSkips(&registry.Skip{Tried: d.Tried}), details: d.Details, Payload: d.Payload,
		}
		f.setKey(d.key)
		x.reply(c.to, &f)
		return
	}
	if x.displaced != nil {
		x.displaced(d.Caller)
	}
	route := routing{
		procedure: d.Registration, realm: r.name, uri: d.URI, pattern: d.URI != "", caller: d.Caller, details: d.Details,
		payload: d.Payload, flags: d.Flags &^ Queue, timeout: d.Timeout, skip: registry.Skip{Random: x.random, Tried: slices.Clip(d.Tried), Key: d.key},
		lost: d.lost, place: d.place, must: true,
	}
	if route.uri == "" {
		route.uri = d.called
	}
	if why == refusedUnavailable {
		route.skip.Tried = append(route.skip.Tried, d.Stamp)
	}
	x.wait(route)
}
