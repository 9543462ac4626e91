package meta

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// onServiceActive is the topic that announces a new active instance. It carries one event per election result, however many
// procedures are affected.
const onServiceActive = "wamp.service.on_active"

// withService adds the namespace and name of a procedure's service to details, which describe the active callee. If uri is
// the internal key of a service and not a procedure, it clears the fields "uri" and "registration".
func (m *Meta) withService(details map[string]any, match wamp.Match, uri string) map[string]any {
	id := m.realm.ServiceOf(match, uri)
	details["namespace"], details["service"], _ = strings.Cut(id, "/")
	if !strings.Contains(id, "/") {
		details["namespace"] = ""
		details["service"] = id
	}
	if (registry.ProcedureKey{URI: uri}).IsService() {
		details["uri"] = ""
		details["registration"] = uint64(0)
	}
	return details
}

// findService returns this router's internal id for the registry entry that lists a service's instances. name is "name" or
// "namespace/name".
func (m *Meta) findService(a *arguments, name string) (wamp.ID, error) {
	found := m.servicesNamed(name)
	switch len(found) {
	case 0:
		return 0, &registry.Error{URI: wamp.ErrNoSuchRegistration, Message: fmt.Sprintf("the realm has no service %.300q", name)}
	case 1:
		return m.realm.ProcedureID(wamp.Exact, registry.ServiceKey(a.caller.Realm, found[0]).URI), nil
	}
	return 0, a.ambiguousService()
}

// servicesNamed returns the ids of the services that match name, which is "name" or "namespace/name".
func (m *Meta) servicesNamed(name string) []string {
	return slices.DeleteFunc(m.realm.Services(), func(id string) bool { return id != name && !strings.HasSuffix(id, "/"+name) })
}

func (a *arguments) ambiguousService() error {
	return a.invalid("service", "is the name of services in several namespaces: use namespace/name")
}

// publishElection publishes the result of an election on wamp.service.on_active. If the election was for a service, it also
// publishes wamp.registration.on_active for each of the service's procedures, and returns true.
func (m *Meta) publishElection(e *control.MetaEvent) (ofService bool) {
	if m.broker.HasSubscribers(onServiceActive) {
		details := m.withService(activeDetails(e.ID, e.URI, e.Match, e.Active), e.Match, e.URI)
		m.broker.PublishLocal(onServiceActive, wamp.MustPayload(wamp.MessagePack, []any{uint64(e.Session), details}, nil))
	}
	service := registry.ProcedureKey{URI: e.URI}.ServiceID()
	if service == "" || !m.broker.HasSubscribers(topics[control.RegistrationActive]) {
		return service != ""
	}
	for _, p := range m.realm.Followers(service) {
		active := e.Active
		if !slices.ContainsFunc(p.Callees, func(c registry.CalleeInfo) bool { return c.Session == e.Session }) {
			active = &control.Activation{Cause: e.Active.Cause}
		}
		m.Event(&control.MetaEvent{Kind: e.Kind, Realm: e.Realm, Session: active.Session, URI: p.URI, Match: p.Match, ID: p.PublicID, Active: active})
	}
	return true
}

// Start begins a call of a meta procedure that may have to wait, and passes the answer to done once. started is false for
// all other procedures, which Call answers. cancel cancels the call, and is nil if that is not possible. The caller's
// connection must be read meanwhile, because a switchover may wait for the caller's own open calls.
func (m *Meta) Start(caller *session.Session, procedure string, p wamp.Payload, done func(wamp.Payload, error)) (cancel func(), started bool) {
	if procedure == wampext.LeaseProcedure {
		m.startLease(newArguments(caller, procedure, p), done)
		return nil, true
	}
	if procedure == wampext.LeaveProcedure {
		m.startLeave(caller, done)
		return nil, true
	}
	if procedure == getEvents {
		m.answerHistory(caller, p, done)
		return nil, true
	}
	if procedure == switchover {
		return m.startSwitchover(newArguments(caller, procedure, p), done), true
	}
	return nil, false
}
