package election

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// IsSettled reports whether no instance of a service has just registered a procedure.
func (m *Machine) IsSettled(service Key) bool {
	for _, r := range m.rosters[service] {
		if m.now.Sub(r.grewAt) < registerPause {
			return false
		}
	}
	return len(m.rosters[service]) > 0
}

// revokeIfOutdone takes its procedures from a standby of a service with the policy single, once it is clear that it does
// not have more than the holder. The holder can then register them.
func (m *Machine) revokeIfOutdone(c *candidate) {
	if m.declared[c.key] == nil || c.phase != Standby || c.next.Left || m.table.Declaration(c.key).Invoke != registry.Single {
		return
	}
	session := c.entry.Session
	m.wakeAt(c, m.now.Add(registerPause))
	holder := c.list.Holder()
	if holder == nil || !holder.Eligible() || holder.Standing().Phase != standing.Active || m.now.Before(c.revokeAt) {
		return
	}
	hasMore := m.rosters[c.key][session].size() > m.rosters[c.key][holder.Session].size()
	if hasMore && !c.next.Drained || m.stillRegisters(c, session) {
		return
	}
	c.revokeAt = m.now.Add(registerPause)
	m.RevokeService(c.key, session)
}

// RevokeService revokes the registrations with the policy single that a session of this router has in a service.
func (m *Machine) RevokeService(service Key, session wamp.ID) {
	for _, key := range m.proceduresOf(service, session) {
		e := m.list(key).FindSession(m.self, session)
		if e != nil && !e.Left() && e.Invoke == registry.Single {
			m.host.Revoke(registry.RecordKey{Realm: key.Realm, URI: key.URI, Match: key.Match, Session: session})
		}
	}
}
