package meta

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/broker"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// killCommand returns the command to end a session, with the arguments reason, which becomes
// GOODBYE.Reason, and message, which becomes part of GOODBYE.Details.
func (a *arguments) killCommand(place int) (command, error) {
	o := command{Do: doKill, Reason: wamp.CloseKilled}
	if a.caller.Crossbar() {
		o.Reason = session.CloseNormal
	}
	if v, ok := a.get(place, "reason"); ok {
		reason, isText := v.Str()
		switch err := a.checkURI("reason", reason, wamp.Exact); {
		case err == nil:
			o.Reason = reason
		case isText && a.caller.Crossbar() && a.caller.URIFits(reason) == nil:
			o.Message = reason // Crossbar.io ends the session with any text
		default:
			return o, err
		}
	}
	message, _, err := a.str(after(place), "message", false)
	o.Message = cmp.Or(message, o.Message)
	return o, err
}

// after returns the next position.
func after(place int) int {
	if place == named {
		return named
	}
	return place + 1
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
		return result{}, &cluster.Error{URI: wamp.ErrNoSuchSession, Message: fmt.Sprintf("%d is your own session: leave with GOODBYE", id)}
	}
	if m.evictStream(id) {
		return result{}, nil
	}
	if _, ok := m.realm.Session(id); !ok || !m.realm.SendToSession(id, o.encode()) {
		return result{}, noSuchSession(id)
	}
	return result{}, nil
}

// evictStream ends an event stream, which is a subscriber without a session. It returns false for
// any other id.
func (m *Meta) evictStream(id wamp.ID) bool {
	if _, listed := m.realm.Session(id); listed {
		return false
	}
	found := false
	for s := range m.realm.Subscriptions {
		if found = slices.Contains(s.Sessions, id); found {
			break
		}
	}
	if found {
		m.broker.Evict(broker.Eviction{Session: id})
	}
	return found
}

// killMatching ends the sessions that wanted selects, except for the caller's own.
func (m *Meta) killMatching(a *arguments, place int, wanted func(*cluster.SessionInfo) bool) ([]wamp.ID, error) {
	o, err := a.killCommand(place)
	if err != nil {
		return nil, err
	}
	message, killed := o.encode(), []wamp.ID{}
	for _, id := range m.sessions(func(info *cluster.SessionInfo) bool {
		return info.Session != a.caller.ID && wanted(info)
	}) {
		if m.realm.SendToSession(id, message) {
			killed = append(killed, id)
		}
	}
	return killed, nil
}

func (m *Meta) killByAuthID(a *arguments) (result, error) {
	authID, _, err := a.str(0, "authid", true)
	if err != nil {
		return result{}, err
	}
	killed, err := m.killMatching(a, 1, func(info *cluster.SessionInfo) bool { return info.AuthID == authID })
	if err == nil && authID != "" {
		m.broker.Evict(broker.Eviction{AuthID: authID})
	}
	return single(killed), err
}

func (m *Meta) killByAuthRole(a *arguments) (result, error) {
	role, _, err := a.str(0, "authrole", true)
	if err != nil {
		return result{}, err
	}
	killed, err := m.killMatching(a, 1, func(info *cluster.SessionInfo) bool { return info.AuthRole == role })
	if err == nil && role != "" {
		m.broker.Evict(broker.Eviction{AuthRole: role})
	}
	if m.crossbar() {
		return single(killed), err
	}
	return single(len(killed)), err
}

func (m *Meta) killAll(a *arguments) (result, error) {
	killed, err := m.killMatching(a, 0, func(*cluster.SessionInfo) bool { return true })
	if err == nil {
		m.broker.Evict(broker.Eviction{})
	}
	return single(len(killed)), err
}
