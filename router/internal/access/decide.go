// Package access decides what a client may do. Sessions, HTTP requests, event streams, the event history, retained events
// and testaments all use [Decide], both when a request arrives and when the rules change. For the second check, lasting
// state such as a subscription keeps the authorizer's [Answer].
package access

import (
	"iter"
	"strings"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/internal/rules/permissions"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Request is an action on a URI or a pattern.
type Request struct {
	Action auth.Action
	Match  wamp.Match
	URI    string
}

// Decision holds the actions that a role may perform on a URI, and any authorizer that must still be asked.
type Decision struct {
	// May is the set of allowed actions, including the flags for disclosing identities.
	May auth.Action
	// Ask is the authorizer that must still be asked, or nil. If it is set, May holds only the actions that are allowed
	// without its answer.
	Ask *auth.Authorizer
}

// Allows reports whether the action is allowed.
func (d Decision) Allows(action auth.Action) bool { return d.May&action != 0 }

// Refuses reports whether the action is forbidden, whatever an authorizer answers.
func (d Decision) Refuses(action auth.Action) bool { return d.Ask == nil && !d.Allows(action) }

// Decide returns the actions that role may perform for r. answer is an authorizer's answer to the same request, or nil. The
// answer is used only while the role has that authorizer, and never overrides a static permission. A nil role may do
// nothing.
//
// The callee of a pattern gets all matching calls, so it needs the permission for all matching URIs. A subscriber needs the
// permission only for the pattern's text, read as a URI; Receives then filters its events.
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

// With returns d completed by an authorizer's answer. It returns d unchanged if answer is nil or is not from d.Ask.
func (d Decision) With(answer *Answer) Decision {
	switch {
	case d.Ask == nil || answer == nil || answer.By != *d.Ask:
		return d
	case answer.Err != nil, answer.UnconfirmedMatch != wamp.Exact:
		// The authorizer has given no usable answer, so refuse even the actions that static permissions allow. A pattern
		// subscription that covered only the statically permitted topics would lose events unnoticed.
		return Decision{}
	}
	return Decision{May: d.May | answer.May}
}

// Receives reports whether a subscriber with role may receive the events of topic. answer is the authorizer's answer for the
// subscription, which may be to a pattern.
func Receives(role *auth.Role, topic string, answer *Answer) bool {
	return Decide(role, Request{Action: auth.Subscribe, URI: topic}, answer).Allows(auth.Subscribe)
}

// Grant is an allowed request with a lasting effect, such as a subscription or a registration.
type Grant struct {
	Request
	// Answer holds the authorizer's answer, or nil if the role's static permissions decided.
	Answer *atomic.Pointer[Answer]
}

// CallContinues reports whether an open call of procedure may continue after its caller's role has changed. The parameters
// before and now are the old and the new role. If the new role needs an authorizer, the call continues only if the same
// authorizer has allowed it.
func CallContinues(before, now *auth.Role, procedure string) bool {
	r := Request{Action: auth.Call, URI: procedure}
	var answer *Answer
	if by := Decide(before, r, nil).Ask; by != nil {
		answer = &Answer{By: *by, May: auth.Call}
	}
	return Decide(now, r, answer).Allows(auth.Call)
}

// CallOfRoleContinues reports whether an open call may continue after its caller's role has changed, if the caller's authid
// and attributes are unknown. The parameters before and now are the old and the new role. It returns true only if the call
// could continue for every client that was allowed to make it.
func CallOfRoleContinues(before, now *auth.Role, procedure string) bool {
	call := Request{Action: auth.Call, URI: procedure}
	continues := false
	for authID, value := range candidateClients(call, before, now) {
		earlier := before.ForClient(authID, value)
		if Decide(earlier, call, nil).Refuses(auth.Call) {
			continue
		}
		if now.UnfilledAttribute() != before.UnfilledAttribute() {
			value = "" // the new role uses another client attribute, whose value for this caller is unknown
		}
		if continues = CallContinues(earlier, now.ForClient(authID, value), procedure); !continues {
			return false
		}
	}
	return continues || CallContinues(before, now, procedure)
}

// RefusesAll reports whether a request is forbidden to every client of a role, whatever an authorizer answers.
func RefusesAll(role *auth.Role, r Request) bool {
	for authID, value := range candidateClients(r, role) {
		if !Decide(role.ForClient(authID, value), r, nil).Refuses(r.Action) {
			return false
		}
	}
	return true
}

// candidateClients yields the clients to test in order to decide r for a whole role, as pairs of authid and attribute value.
// Permissions can contain placeholders for these two. So it yields the values with which a permission can match r, and dummy
// pairs that represent all other clients.
func candidateClients(r Request, roles ...*auth.Role) iter.Seq2[string, permissions.ConstantAttributes] {
	var values []string
	for _, role := range roles {
		values = append(values, role.AttributeValues(r.Match, r.URI)...)
	}
	if values != nil {
		values = append(values, permissions.DummyValue)
	}
	values = append(values, "")
	return func(yield func(string, permissions.ConstantAttributes) bool) {
		for _, authID := range append(strings.Split(r.URI, "."), "") {
			for _, value := range values {
				if !yield(authID, permissions.ConstantAttributes(value)) {
					return
				}
			}
		}
	}
}
