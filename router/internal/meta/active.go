package meta

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	switchover = "wamp.registration.switchover"
	// maxSwitchoverTimeout bounds how long a switchover makes calls wait.
	maxSwitchoverTimeout = 5 * time.Minute
	maxCalleeName        = 1024
)

func calleeDetails(n registry.CalleeName) map[string]any {
	return map[string]any{"session": uint64(n.Session), "instance": n.Instance, "name": n.String()}
}

func activeDetails(id wamp.ID, uri string, match wamp.Match, a *control.Activation) map[string]any {
	d := calleeDetails(a.CalleeName)
	d["registration"], d["uri"], d["match"], d["term"], d["cause"] = uint64(id), uri, match.String(), a.Term, a.Cause
	return d
}

// registrationOrURI returns this router's id for the registration that a call selects, and a description of it for error
// messages. The call selects it by the keyword argument "service", or else by an id or URI in the first argument.
func (m *Meta) registrationOrURI(a *arguments) (wamp.ID, string, error) {
	service, given, err := a.str(keywordOnly, "service", false)
	if err != nil {
		return 0, "", err
	}
	if given {
		id, err := m.findService(a, service)
		return id, "in a service " + service + " with invoke single, first or last", err
	}
	if _, isURI, _ := a.str(0, "registration", false); !isURI {
		id, err := a.id(0, "registration", true)
		return m.findRegistration(a, id), strconv.FormatUint(uint64(id), 10), err
	}
	match, uri, err := a.procedureName()
	return m.realm.ProcedureID(match, uri), uri, err
}

// procedureName returns the match policy in the keyword argument "match", and the URI in the first argument.
func (a *arguments) procedureName() (wamp.Match, string, error) {
	name, _, err := a.str(keywordOnly, "match", false)
	if err != nil {
		return 0, "", err
	}
	match, err := wamp.ParseMatch(name)
	if err != nil {
		return 0, "", a.invalid("match", "must be exact, prefix or wildcard")
	}
	uri, err := a.uri("registration", match)
	return match, uri, err
}

// findActiveCallee returns the procedure or service that a call selects, and its active callee. It fails for the policies
// roundrobin and random, which have no single active callee.
func (m *Meta) findActiveCallee(a *arguments) (p registry.ProcedureInfo, active control.Activation, err error) {
	id, name, err := m.registrationOrURI(a)
	if err != nil {
		return p, active, err
	}
	p, active, found := m.realm.Activation(id)
	switch {
	case !found:
		err = &registry.Error{URI: wamp.ErrNoSuchRegistration, Message: "the realm has no registration " + name}
	case p.Invoke == registry.RoundRobin || p.Invoke == registry.Random:
		err = &registry.Error{URI: wamp.ErrInvalidArgument, Message: fmt.Sprintf("%q has invoke %q, so all its callees are active", p.URI, p.Invoke)}
	}
	return p, active, err
}

func (m *Meta) getActive(a *arguments) (result, error) {
	p, active, err := m.findActiveCallee(a)
	details := activeDetails(m.registrationID(a.caller.ID, &p), p.URI, p.Match, &active)
	return singleResult(m.withService(details, p.Match, p.URI)), err
}

// startSwitchover begins a call of wamp.registration.switchover. It returns a function that cancels the switchover, or nil
// if it cannot be canceled.
func (m *Meta) startSwitchover(a *arguments, done func(wamp.Payload, error)) (cancel func()) {
	m.realm.Refresh(a.caller.Context())
	request, err := m.parseSwitchover(a)
	if err != nil {
		done(wamp.Payload{}, err)
		return nil
	}
	format := a.caller.Format()
	answer := func(s election.SwitchoverResult) {
		if s.Error != nil {
			done(wamp.Payload{}, s.Error)
			return
		}
		done(wamp.NewPayload(format, []any{map[string]any{
			"from": calleeDetails(s.From), "to": calleeDetails(s.To), "term": s.Term, "procedures": append([]string{}, s.Procedures...),
		}}, nil))
	}
	return m.realm.StartSwitchover(request, answer)
}

func (m *Meta) parseSwitchover(a *arguments) (s control.Switchover, err error) {
	// Reject unknown keywords: if a mistyped "to" were ignored, the router would choose the standby itself.
	for name := range a.dict.All() {
		if !slices.Contains([]string{"registration", "registration_id", "match", "service", "to", "timeout", "force"}, name) {
			return s, a.invalid(fmt.Sprintf("%.40q", name), "is unknown: use match, service, to, timeout or force")
		}
	}
	p, _, err := m.findActiveCallee(a)
	if err != nil {
		return s, err
	}
	s.Registration = p.Registration
	if id, err := a.id(1, "to", false); err == nil && id != 0 {
		s.To = strconv.FormatUint(uint64(id), 10)
	} else if s.To, _, err = a.str(1, "to", false); err != nil || len(s.To) > maxCalleeName {
		return s, a.invalid("to", "must be the instance, the name or the session id of a callee")
	}
	s.To = strings.Clone(strings.ToValidUTF8(s.To, "?"))
	milliseconds, err := a.count(keywordOnly, "timeout")
	if s.Timeout = time.Duration(milliseconds) * time.Millisecond; err != nil || s.Timeout > maxSwitchoverTimeout {
		return s, a.invalid("timeout", "must be a number of milliseconds from 1 to %d", maxSwitchoverTimeout.Milliseconds())
	}
	s.Force, err = a.boolean("force")
	return s, err
}
