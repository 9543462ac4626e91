package meta

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/internal/broker"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// killCommand builds the command that ends a session. It parses the arguments "reason", which becomes GOODBYE.Reason, and
// "message", which becomes part of GOODBYE.Details.
func (a *arguments) killCommand(position int) (command, error) {
	o := command{Do: doKill, Reason: wamp.CloseKilled}
	if a.caller.Crossbar() {
		o.Reason = session.CloseNormal
	}
	if v, ok := a.get(position, "reason"); ok {
		reason, isText := v.Str()
		switch err := a.checkURI("reason", reason, wamp.Exact); {
		case err == nil:
			o.Reason = reason
		case isText && a.caller.Crossbar() && a.caller.URIFits(reason) == nil:
			o.Message = reason // Crossbar.io also accepts a reason that is not a URI
		default:
			return o, err
		}
	}
	message, _, err := a.str(nextPosition(position), "message", false)
	o.Message = cmp.Or(message, o.Message)
	return o, err
}

// nextPosition returns the position of the following argument. An argument that follows a keyword-only argument is
// keyword-only too.
func nextPosition(position int) int {
	if position == keywordOnly {
		return keywordOnly
	}
	return position + 1
}

func (m *Meta) sessionKill(a *arguments) (result, error) {
	id, err := a.id(0, "session", true)
	if err != nil {
		return result{}, err
	}
	o, err := a.killCommand(1)
	if err != nil {
		return result{}, err
	}
	if id == a.caller.ID {
		return result{}, &registry.Error{URI: wamp.ErrNoSuchSession, Message: fmt.Sprintf("%d is your own session: leave with GOODBYE", id)}
	}
	_, listed := m.realm.Session(id)
	// An HTTP event stream subscribes without appearing in the session list.
	if !listed && !m.connected.IsMoving(a.caller.Realm, id) && !m.realm.IsSubscriber(id) {
		return result{}, noSuchSession(id)
	}
	// Broadcast the kill to all routers before sending it to the session's own router. A session that is moving to another
	// router is not in the session list, and its client could otherwise continue in its new session.
	_, _, _, local := m.connected.Session(id)
	err = m.evict(a, &o, broker.Eviction{Session: id})
	m.realm.SendToSession(id, o.encode())
	if local {
		return result{}, nil
	}
	return result{}, err
}

// evict applies a kill to the selected clients that are not in the session list, such as HTTP event streams.
// It returns an error if a router might never get the kill.
func (m *Meta) evict(a *arguments, kill *command, selected broker.Eviction) error {
	selected.Killer = a.caller.ID
	selected.Reason = kill.Reason
	selected.Message = kill.Message
	if err := m.broker.Evict(selected); err != nil {
		return err
	}
	return nil
}

// killSessions ends the sessions with the given ids, except for the caller's own, and returns the ids of those that it has found.
// If unlisted is not nil, it also evicts the matching clients outside the session list, such as HTTP event streams.
func (m *Meta) killSessions(a *arguments, position int, unlisted *broker.Eviction, ids []wamp.ID) ([]wamp.ID, error) {
	o, err := a.killCommand(position)
	if err != nil {
		return nil, err
	}
	message, killed := o.encode(), []wamp.ID{}
	for _, id := range ids {
		if id != a.caller.ID && m.realm.SendToSession(id, message) {
			killed = append(killed, id)
		}
	}
	if unlisted != nil {
		err = m.evict(a, &o, *unlisted)
	}
	return killed, err
}

// unlessEmpty returns &v, or nil if v is the zero value. An empty authid or authrole would otherwise evict all clients.
func unlessEmpty(v broker.Eviction) *broker.Eviction {
	if v == (broker.Eviction{}) {
		return nil
	}
	return &v
}

func (m *Meta) killByAuthID(a *arguments) (result, error) {
	authID, _, err := a.str(0, "authid", true)
	if err != nil {
		return result{}, err
	}
	unlisted := unlessEmpty(broker.Eviction{AuthID: authID})
	var ids []wamp.ID
	m.realm.SessionsOf(authID, func(info *registry.SessionInfo) bool {
		ids = append(ids, info.Session)
		return true
	})
	slices.Sort(ids)
	killed, err := m.killSessions(a, 1, unlisted, ids)
	return singleResult(killed), err
}

func (m *Meta) killByAuthRole(a *arguments) (result, error) {
	role, _, err := a.str(0, "authrole", true)
	if err != nil {
		return result{}, err
	}
	unlisted := unlessEmpty(broker.Eviction{AuthRole: role})
	killed, err := m.killSessions(a, 1, unlisted, m.sessions([]string{role}, true))
	if m.crossbar() {
		return singleResult(killed), err
	}
	return singleResult(len(killed)), err
}

func (m *Meta) killAll(a *arguments) (result, error) {
	killed, err := m.killSessions(a, 0, &broker.Eviction{}, m.sessions(nil, false))
	return singleResult(len(killed)), err
}
