package election

import (
	"maps"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The election of a service's active instance compares how many procedures each instance offers. With the policy single,
// registrations do not show that, because only one instance can register each procedure. So a procedure also counts for an
// instance that keeps retrying a refused REGISTER. A single attempt does not count, because that instance would not register
// the procedure after a take-over.

// refusalTTL is how long a refused REGISTER is remembered. The client libraries retry within 2 s.
const refusalTTL = 15 * time.Second

// refusedRegister is the last refused REGISTER of a session for a procedure.
type refusedRegister struct {
	until    time.Time
	repeated bool
}

// NoteRefused records that a local session could not register a procedure of a service with the policy single, because
// another session has registered it.
func (m *Machine) NoteRefused(service, procedure Key, session wamp.ID) {
	own := m.refusals[session]
	last, known := own[procedure]
	// Prune only when the size is a power of two, so that the amortized cost per refusal is constant.
	if !known && len(own)&(len(own)-1) == 0 {
		maps.DeleteFunc(own, func(_ Key, r refusedRegister) bool { return !m.now.Before(r.until) })
	}
	put(&own, procedure, refusedRegister{until: m.now.Add(refusalTTL), repeated: m.now.Before(last.until)})
	m.refusals[session] = own
	if own[procedure].repeated != last.repeated {
		m.wakeSession(service, session)
	}
}

// countRefused returns how many required procedures of its service c keeps trying to register without success.
func (m *Machine) countRefused(c *candidate) (count int) {
	for procedure, r := range m.refusals[c.entry.Session] {
		service, _ := m.declaredIn(procedure)
		if service == c.key && r.repeated && m.now.Before(r.until) && !m.isOptional(procedure) {
			count++
		}
	}
	if count > 0 {
		m.wakeAt(c, m.now.Add(registrationQuietPeriod)) // count again later, since refusals expire when the instance stops retrying
	}
	return count
}

// HasStoppedRegistering reports whether service has instances, none of them has registered a procedure within registrationQuietPeriod,
// and the active instance is not retrying a refused registration.
func (m *Machine) HasStoppedRegistering(service Key) bool {
	holder := m.list(service).Holder()
	if holder != nil && holder.Standing().Refused > 0 {
		return false
	}
	for _, r := range m.proceduresByInstance[service] {
		if m.now.Sub(r.lastAddedAt) < registrationQuietPeriod {
			return false
		}
	}
	return len(m.proceduresByInstance[service]) > 0
}

// revokeIfStayingStandby revokes the registrations of the standby c in a service with the policy single, once it is clear that c
// will not replace the active instance. That instance can then register these procedures.
func (m *Machine) revokeIfStayingStandby(c *candidate) {
	if m.declared[c.key] == nil || c.phase != Standby || c.next.Left || m.table.Declaration(c.key).Invoke != registry.Single {
		return
	}
	session := c.entry.Session
	m.wakeAt(c, m.now.Add(registrationQuietPeriod))
	holder := c.list.Holder()
	if holder == nil || !holder.Eligible() || holder.Standing().Phase != registry.Active || m.now.Before(c.revokeAt) {
		return
	}
	_, challenges := c.election.takeoverTime(session, holder.Session)
	if challenges || !c.election.compareAt.IsZero() || m.isStillRegistering(c, session) {
		return
	}
	c.revokeAt = m.now.Add(registrationQuietPeriod)
	m.RevokeService(c.key, session)
}

// RevokeService revokes a local session's registrations with the policy single in service. A registration with another
// policy, from before an edit of invoke, is revoked only if it keeps the active instance from registering the procedure.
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
