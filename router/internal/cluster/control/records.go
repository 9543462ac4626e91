package control

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// SessionDetail holds the identity and the encoded details of a session, as they are replicated to other routers in
// registry.Record.Detail.
type SessionDetail struct {
	_        struct{} `cbor:",toarray"`
	AuthID   string
	AuthRole string
	Details  []byte
}

// parseSession decodes the record of a session. The details share the memory of the record.
func parseSession(who *registry.Member, e *registry.Record) (*registry.Session, error) {
	var d SessionDetail
	if err := cborDecodeMode.Unmarshal([]byte(e.Detail), &d); err != nil {
		return nil, fmt.Errorf("session %d: %w", e.Key.Session, err)
	}
	details := string(e.Detail)[max(0, len(e.Detail)-len(d.Details)):] // the details are encoded last
	if details != string(d.Details) {
		details = string(d.Details)
	}
	return &registry.Session{Stamp: e.Stamp,
		Realm: e.Key.Realm, Session: e.Key.Session, Replica: who.Replica,
		AuthID: d.AuthID, AuthRole: d.AuthRole, Details: details, Member: who}, nil
}

// addRecord adds the session, registration or subscription e to the routing table, and emits its meta events. For a
// testament it only accounts for the memory. The parameter who is the router of e's session.
func (m *Machine) addRecord(who *registry.Member, e *registry.Record, c registry.CalleeHandle) {
	m.countMemory(e.Key.Realm, m.sizeOfRecord(who, e))
	switch e.Key.Kind {
	case registry.RegistrationRecord:
		p := m.Table.FindOrAdd(e.Key.Procedure())
		if m.removeCalleesOfLostMembers(p) {
			p = m.Table.FindOrAdd(e.Key.Procedure()) // removing the callees of lost routers may have deleted the procedure
		}
		m.hashSum += e.Hash()
		m.maxStamp = max(m.maxStamp, e.Stamp)
		first := len(p.Callees().Entries) == 0
		if first {
			m.countMemory(e.Key.Realm, sizeOfName(&e.Key))
			m.restoreRotation(p) // restore the round-robin position before a call can reach the new callee
		}
		entry := registry.Entry{
			Stamp: e.Stamp, Session: e.Key.Session, Invoke: e.Invoke, Flags: e.Flags, EjectedUntil: e.EjectedUntil, Member: who, Handle: c,
			PublicID: e.PublicID, EjectedAsUnavailable: e.EjectedAsUnavailable,
		}
		entry.SetStanding(e.Detail, nil)
		if c != nil {
			described := m.Failover.election.InitialState(p, &entry)
			e.Detail = described.Encode()
			entry.SetStanding(e.Detail, nil)
		}
		m.Failover.scheduleActiveCheck(p, e)
		before := p.Callees()
		m.updateCallees(p, e, &entry, nil)
		m.Failover.election.OnRegistrationChanged(p, before, nil, &entry)
		noteRivals(p.Callees(), &entry)
		m.noteConflictingCallees(p)
		m.Out.ChangedProcedures = append(m.Out.ChangedProcedures, p.Key)
		if first {
			m.emitProcedure(RegistrationCreated, p, e)
		}
		if !entry.Left() {
			m.emitProcedure(RegistrationRegistered, p, e)
		}
	case registry.SubscriptionRecord:
		t := m.Table.Topics.AddRecord(e)
		if t.Add(registry.Subscriber{Stamp: e.Stamp, Session: e.Key.Session, Member: who}, who != m.Self) {
			m.countMemory(e.Key.Realm, sizeOfName(&e.Key))
			m.emitTopic(SubscriptionCreated, t, e)
		}
		m.emitTopic(SubscriptionSubscribed, t, e)
	case registry.SessionRecord:
		info, err := parseSession(who, e)
		if err != nil {
			m.logger.Warn("cannot decode a session of another router", "member", who.ID, "error", err)
			return
		}
		if old, ok := m.Table.Sessions.Get(e.Key.Session); ok { // two routers have assigned the same session id
			m.Table.Principals.Remove(old)
		}
		info.Remote = who != m.Self
		m.Table.Sessions.Set(e.Key.Session, info)
		m.Table.Principals.Add(info)
		m.Failover.noteSession(&info.SessionInfo, true)
		m.emit(MetaEvent{Kind: SessionJoined, Realm: e.Key.Realm, Session: e.Key.Session, Info: &info.SessionInfo})
	}
}

// updateRecord copies the ejection and the failover state (Standing) from the registration e to its entry in the callee
// list. The entry's position is unchanged.
func (m *Machine) updateRecord(who *registry.Member, e *registry.Record) {
	p, ok := m.Table.Find(e.Key.Procedure())
	if !ok {
		return
	}
	w := m.Failover.scheduleActiveCheck(p, e)
	before := p.Callees()
	old := entryOf(p, who, e.Key.Session)
	next := *old
	next.EjectedUntil = e.EjectedUntil
	next.EjectedAsUnavailable = e.EjectedAsUnavailable
	if who == m.Self {
		votes, electorate := m.Failover.election.Votes(p.Key, old)
		next.SetStanding(e.Detail, votes)
		next.SetElectorate(electorate)
	} else {
		next.SetStanding(e.Detail, nil)
	}
	if who == m.Self && w != nil && m.Failover.awaitsAnnouncement(&next, w.announcedTerm) {
		next.AwaitAnnouncement()
	}
	m.replaceCallee(p, e, &next)
	m.Failover.election.OnRegistrationChanged(p, before, old, &next)
	m.Out.ChangedProcedures = append(m.Out.ChangedProcedures, p.Key)
	if next.Left() && !old.Left() {
		m.emitProcedure(RegistrationUnregistered, p, e)
	} else if old.Left() && !next.Left() {
		m.emitProcedure(RegistrationRegistered, p, e)
	}
}

// removeRecord removes the registry record e from the routing table, and emits its meta events. The parameter who is the
// router of e's session. lost is true if that router is gone, in which case a testament is published.
func (m *Machine) removeRecord(who *registry.Member, e *registry.Record, lost bool) {
	m.countMemory(e.Key.Realm, -m.sizeOfRecord(who, e))
	switch e.Key.Kind {
	case registry.RegistrationRecord:
		p, ok := m.Table.Find(e.Key.Procedure())
		if !ok {
			return
		}
		entry := entryOf(p, who, e.Key.Session)
		m.noteCalleeRemoval(p, entry, e)
		before := p.Callees()
		m.updateCallees(p, e, nil, func(o *registry.Entry) bool { return o.Member == who && o.Session == e.Key.Session })
		m.Failover.election.OnRegistrationChanged(p, before, entry, nil)
		if !entry.Left() {
			m.emitProcedure(RegistrationUnregistered, p, e)
		}
		m.finishCalleeRemoval(p, e)
	case registry.SubscriptionRecord:
		t := m.Table.Topics.FindOrAdd(e.Key)
		last := m.Table.Topics.RemoveSubscriber(t, registry.Subscriber{Stamp: e.Stamp, Session: e.Key.Session, Member: who})
		m.emitTopic(SubscriptionUnsubscribed, t, e)
		if last {
			m.countMemory(e.Key.Realm, -sizeOfName(&e.Key))
			m.emitTopic(SubscriptionDeleted, t, e)
		}
	case registry.SessionRecord:
		if info, ok := m.Table.Sessions.Take(e.Key.Session); ok {
			m.Table.Principals.Remove(info)
			m.Failover.noteSession(&info.SessionInfo, false)
			m.emit(MetaEvent{Kind: SessionLeft, Realm: e.Key.Realm, Session: e.Key.Session, Info: &info.SessionInfo})
		}
	case registry.TestamentRecord:
		if lost {
			m.emit(MetaEvent{Kind: TestamentDue, Realm: e.Key.Realm, Session: e.Key.Session, Testament: []byte(e.Detail)})
		}
	}
}
