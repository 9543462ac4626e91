package meta

import (
	"fmt"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Info returns the description of s that is replicated to all routers (WAMP advanced profile, "Session Meta API").
func Info(s *session.Session) *registry.SessionInfo {
	details := map[string]any{
		"session": uint64(s.ID), "authid": s.Identity.AuthID, "authrole": s.Identity.Role.Name,
		"authmethod": s.Identity.Method, "authprovider": s.Identity.Provider, "transport": replicatedTransportDetails(s),
	}
	if s.Identity.Instance != "" {
		details["instance"] = s.Identity.Instance
	}
	if s.Identity.PodNamespace != "" {
		details["pod_namespace"] = s.Identity.PodNamespace
	}
	if s.Crossbar() {
		details["realm"], details["authextra"] = s.Realm, crossbarExtra(s)
	}
	return &registry.SessionInfo{
		Realm: s.Realm, Session: s.ID, AuthID: s.Identity.AuthID, AuthRole: s.Identity.Role.Name,
		Details: string(wamp.MustDict(wamp.CBOR, details).Raw),
	}
}

// replicatedTransportDetails returns the transport details of s that are replicated to all routers. For a connection through a proxy,
// "peer" is the proxy's address, and the key [registry.ForwardedPeer] holds the client's.
func replicatedTransportDetails(s *session.Session) map[string]any {
	transport := s.PublicTransport()
	if proxy := s.Info().Proxy; proxy != nil {
		transport[registry.ForwardedPeer] = transport["peer"]
		transport["peer"] = proxy.Network() + ":" + proxy.String()
	}
	return transport
}

// details decodes the session details for wamp.session.get and on_join. It sets transport.peer to the client's address, also
// for a connection through a proxy.
func details(info *registry.SessionInfo) map[string]any {
	d, err := wamp.Dict{Format: wamp.CBOR, Raw: []byte(info.Details)}.Decode()
	if err != nil || len(d) == 0 { // a router of another version may send no usable details
		return map[string]any{"session": uint64(info.Session), "authid": info.AuthID, "authrole": info.AuthRole}
	}
	transport, _ := d["transport"].(map[string]any)
	if client, ok := transport[registry.ForwardedPeer]; ok {
		transport["peer"] = client
		delete(transport, registry.ForwardedPeer)
	}
	return d
}

// sessions returns the sorted ids of the realm's sessions. If filter is true, it returns only those with one of the roles.
func (m *Meta) sessions(roles []string, filter bool) []wamp.ID {
	ids := []wamp.ID{}
	for info := range m.realm.Sessions {
		if !filter || slices.Contains(roles, info.AuthRole) {
			ids = append(ids, info.Session)
		}
	}
	slices.Sort(ids)
	return ids
}

func (m *Meta) sessionCount(a *arguments) (result, error) {
	roles, filter, err := a.strings(0, "filter_authroles")
	if err != nil {
		return result{}, err
	}
	count := 0
	for role, sessions := range m.realm.SessionsByRole() {
		if !filter || slices.Contains(roles, role) {
			count += sessions
		}
	}
	return singleResult(count), nil
}

func (m *Meta) sessionList(a *arguments) (result, error) {
	roles, filter, err := a.strings(0, "filter_authroles")
	if err != nil {
		return result{}, err
	}
	return singleResult(m.sessions(roles, filter)), nil
}

func (m *Meta) sessionGet(a *arguments) (result, error) {
	id, err := a.id(0, "session", true)
	if err != nil {
		return result{}, err
	}
	info, ok := m.realm.Session(id)
	if !ok {
		return result{}, noSuchSession(id)
	}
	return singleResult(details(&info)), nil
}

func noSuchSession(id wamp.ID) error {
	return &registry.Error{URI: wamp.ErrNoSuchSession, Message: fmt.Sprintf("the realm has no session %d", id)}
}
