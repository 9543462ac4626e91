// Package access decides what a client may do. Sessions, HTTP requests, event streams, the history,
// retained events and testaments all use [Decide], both when a request arrives and when the rules
// change. What outlives its request keeps the authorizer's [Answer] for that.
package access

import (
	"iter"
	"strings"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/internal/ownuris"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Request is an action on a URI or a pattern.
type Request struct {
	Action auth.Action
	Match  wamp.Match
	URI    string
}

// Decision is the result of Decide.
type Decision struct {
	// May is the allowed actions, with those for disclosure.
	May auth.Action
	// Ask is the authorizer whose answer is missing. May is then what is allowed without it.
	Ask *auth.Authorizer
}

// Allows reports whether the action is allowed.
func (d Decision) Allows(action auth.Action) bool { return d.May&action != 0 }

// Refuses reports whether the action is forbidden, whatever an authorizer answers.
func (d Decision) Refuses(action auth.Action) bool { return d.Ask == nil && !d.Allows(action) }

// Decide returns what a role may do. The answer is that of an authorizer to the same request, or nil.
// It counts only while the role has that authorizer, and never overrides a permission. A nil role may
// do nothing.
//
// The callee of a pattern gets all its calls, so it needs the permission for all URIs. A subscriber
// needs it for the text of the pattern, and Receives selects its events.
func Decide(role *auth.Role, r Request, answer *Answer) (d Decision) {
	switch {
	case r.Match == wamp.Exact:
		d = Decision{May: role.Actions(r.URI), Ask: role.Asks(wamp.Exact, r.URI)}
	case r.Action == auth.Subscribe:
		if d = Decide(role, Request{Action: r.Action, URI: r.URI}, nil); !d.Refuses(r.Action) {
			d.Ask = role.AsksAboutRest(r.Match, r.URI)
		}
	default:
		d.Ask = role.Asks(r.Match, r.URI)
		for _, action := range []auth.Action{r.Action, auth.Disclose} {
			if role.AllowsPattern(action, r.Match, r.URI) {
				d.May |= action
			}
		}
	}
	return d.With(answer)
}

// With returns the decision after an answer, which may be nil or from another authorizer.
func (d Decision) With(answer *Answer) Decision {
	switch {
	case d.Ask == nil || answer == nil || answer.By != *d.Ask:
		return d
	case answer.Err != nil:
		return Decision{} // a subscription to only the permitted topics would lose events unnoticed
	}
	return Decision{May: d.May | answer.May}
}

// Receives reports whether a subscriber gets the events of a topic. The answer is that to its
// subscription, which may be to a pattern.
func Receives(role *auth.Role, topic string, answer *Answer) bool {
	return Decide(role, Request{Action: auth.Subscribe, URI: topic}, answer).Allows(auth.Subscribe)
}

// Grant is a request whose effect lasts: a subscription or a registration.
type Grant struct {
	Request
	// Answer holds nil where permissions decided.
	Answer *atomic.Pointer[Answer]
}

// CallContinues reports whether a call that a role was allowed to make may go on under its new rules.
// An authorizer counts only if it is the one that allowed the call.
func CallContinues(before, now *auth.Role, procedure string) bool {
	r := Request{Action: auth.Call, URI: procedure}
	var answer *Answer
	if by := Decide(before, r, nil).Ask; by != nil {
		answer = &Answer{By: *by, May: auth.Call}
	}
	return Decide(now, r, answer).Allows(auth.Call)
}

// CallOfRoleContinues is CallContinues for a caller whose authid and attributes are not known. It must hold for each
// client that was allowed to make the call.
func CallOfRoleContinues(before, now *auth.Role, procedure string) bool {
	call := Request{Action: auth.Call, URI: procedure}
	continues := false
	for authID, value := range clientsIn(call, before, now) {
		earlier := before.ForClient(authID, value)
		if Decide(earlier, call, nil).Refuses(auth.Call) {
			continue
		}
		if now.UnfilledAttribute() != before.UnfilledAttribute() {
			value = "" // the call proves nothing about the new attribute
		}
		if continues = CallContinues(earlier, now.ForClient(authID, value), procedure); !continues {
			return false
		}
	}
	return continues || CallContinues(before, now, procedure)
}

// RefusesAll reports whether a request is forbidden to every client of a role, whatever an authorizer answers.
func RefusesAll(role *auth.Role, r Request) bool {
	for authID, value := range clientsIn(r, role) {
		if !Decide(role.ForClient(authID, value), r, nil).Refuses(r.Action) {
			return false
		}
	}
	return true
}

// clientsIn yields the pairs of authid and attribute value for which the placeholders of some roles can match a request,
// and pairs that stand for all other clients.
func clientsIn(r Request, roles ...*auth.Role) iter.Seq2[string, ownuris.Value] {
	var values []string
	for _, role := range roles {
		values = append(values, role.AttributeValues(r.Match, r.URI)...)
	}
	if values != nil {
		values = append(values, ownuris.StandIn)
	}
	values = append(values, "")
	return func(yield func(string, ownuris.Value) bool) {
		for _, authID := range append(strings.Split(r.URI, "."), "") {
			for _, value := range values {
				if !yield(authID, ownuris.Value(value)) {
					return
				}
			}
		}
	}
}
