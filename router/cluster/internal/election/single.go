package election

import (
	"maps"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// With the policy single, each procedure has one callee, so instances cannot show by their registrations who has more. A
// procedure also counts for an instance that keeps asking for it. One that asks only once would not register it after a
// take-over.

// refusalMemory is how long a refused REGISTER counts. The client packages ask again within 2 s.
const refusalMemory = 15 * time.Second

// refusal is the last refused REGISTER of a session for a procedure.
type refusal struct {
	until    time.Time
	repeated bool
}

// NoteRefused notes that a session of this router asks for a procedure of a service with the policy single, and that
// another session has it.
func (m *Machine) NoteRefused(service, procedure Key, session wamp.ID) {
	own := m.refusals[session]
	if own == nil {
		own = map[Key]refusal{}
		m.refusals[session] = own
	}
	last, known := own[procedure]
	if !known && len(own)&(len(own)-1) == 0 { // at each power of two, so that the cost per refusal is constant
		maps.DeleteFunc(own, func(_ Key, r refusal) bool { return !m.now.Before(r.until) })
	}
	own[procedure] = refusal{until: m.now.Add(refusalMemory), repeated: m.now.Before(last.until)}
	if own[procedure].repeated != last.repeated {
		m.wakeSession(service, session)
	}
}

// countRefused returns how many required procedures of its service a candidate keeps asking for.
func (m *Machine) countRefused(c *candidate) (count int) {
	for procedure, r := range m.refusals[c.entry.Session] {
		service, _ := m.declaredIn(procedure)
		if service == c.key && r.repeated && m.now.Before(r.until) && !m.isOptional(procedure) {
			count++
		}
	}
	if count > 0 {
		m.wakeAt(c, m.now.Add(registerPause)) // the count falls when the candidate stops asking
	}
	return count
}

// HasStoppedRegistering reports whether no instance of a service has just registered a procedure, and the holder waits
// for none.
func (m *Machine) HasStoppedRegistering(service Key) bool {
	holder := m.list(service).Holder()
	if holder != nil && holder.Standing().Refused > 0 {
		return false
	}
	for _, r := range m.rosters[service] {
		if m.now.Sub(r.grewAt) < registerPause {
			return false
		}
	}
	return len(m.rosters[service]) > 0
}

// revokeIfOutdone takes its procedures from a standby of a service with the policy single, once it is clear that it does
// not challenge the holder. The holder can then register them.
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
	_, challenges := c.election.challenges(session, holder.Session)
	if challenges || !c.election.compareAt.IsZero() || m.stillRegisters(c, session) {
		return
	}
	c.revokeAt = m.now.Add(registerPause)
	m.RevokeService(c.key, session)
}

// RevokeService revokes the registrations with the policy single that a session of this router has in a service.
// Of those from before an edit of invoke, it revokes only the ones that keep the holder from registering the procedure.
func (m *Machine) RevokeService(service Key, session wamp.ID) {
	holder := m.list(service).Holder()
	for _, key := range m.proceduresOf(service, session) {
		list := m.list(key)
		e := list.FindSession(m.self, session)
		blocksHolder := list.Invoke == registry.Single && holder != nil && list.FindSession(holder.Member, holder.Session) == nil
		if e != nil && !e.Left() && (e.Invoke == registry.Single || blocksHolder) {
			m.host.Revoke(registry.RecordKey{Realm: key.Realm, URI: key.URI, Match: key.Match, Session: session})
		}
	}
}
