package control

import (
	"encoding/binary"
	"maps"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/wamp-operator/wamp-operator/internal/collections"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// ownList holds this router's part of the replicated registry: its sessions with their registrations, subscriptions and
// testaments. Only this router changes it, and each change increments Version. There are no tombstones: a removal is
// replicated like any other change, and the other routers drop their whole copy when this router is gone.
type ownList struct {
	Version uint64
	// records holds the local sessions, subscriptions and testaments. Registrations are stored only in the routing table, to
	// save memory.
	records     map[registry.RecordKey]registry.Record
	recordsPeak collections.MapPeak
	sessions    map[wamp.ID]*sessionKeys
	table       *registry.Table // maps the registrations' procedures to IDs

	// Flushed is the latest version that was sent to the other routers. add and remove are the unsent changes since then.
	Flushed uint64
	add     []registry.Record
	remove  []registry.RecordKey
	// urgency says how soon the unsent changes must be sent to the other routers. The records add[:delayedAdds] are left
	// over from earlier steps of the Machine, which held them back to send them in a batch.
	urgency     sendUrgency
	delayedAdds int
}

// sessionKeys holds the keys of a session's registrations, subscriptions and testaments. Most sessions have none.
type sessionKeys struct {
	registrations              map[wamp.ID]struct{}
	subscriptionsAndTestaments map[registry.RecordKey]struct{}
}

func newOwnList(t *registry.Table) ownList {
	return ownList{table: t, records: map[registry.RecordKey]registry.Record{}, sessions: map[wamp.ID]*sessionKeys{}}
}

// insert adds or replaces a registry record. The change is sent to the other routers at the end of the Machine's current
// step.
func (l *ownList) insert(e registry.Record) { l.insertWith(e, sendAtOnce) }

func (l *ownList) insertWith(e registry.Record, u sendUrgency) {
	l.Version++
	l.urgency = max(l.urgency, u)
	l.add = append(l.add, e)
	of := l.sessions[e.Key.Session]
	if of == nil && e.Key.Kind != registry.SessionRecord {
		of = &sessionKeys{}
		l.sessions[e.Key.Session] = of
	}
	switch e.Key.Kind {
	case registry.RegistrationRecord:
		if of.registrations == nil {
			of.registrations = map[wamp.ID]struct{}{}
		}
		of.registrations[l.table.IDOf(e.Key.Procedure())] = struct{}{}
		return
	case registry.SessionRecord:
	default:
		if of.subscriptionsAndTestaments == nil {
			of.subscriptionsAndTestaments = map[registry.RecordKey]struct{}{}
		}
		of.subscriptionsAndTestaments[e.Key] = struct{}{}
	}
	l.records[e.Key] = e
}

// drop removes a record. For a registration, it must be called before the registration is removed from l.table.
func (l *ownList) drop(k registry.RecordKey) {
	l.Version++
	l.urgency = sendAtOnce
	l.remove = append(l.remove, k)
	of := l.sessions[k.Session]
	switch k.Kind {
	case registry.RegistrationRecord:
		delete(of.registrations, l.table.IDOf(k.Procedure()))
	case registry.SessionRecord:
		collections.DeleteAndShrink(&l.records, k, &l.recordsPeak)
		return
	default:
		collections.DeleteAndShrink(&l.records, k, &l.recordsPeak)
		delete(of.subscriptionsAndTestaments, k)
	}
	if len(of.registrations)+len(of.subscriptionsAndTestaments) == 0 {
		delete(l.sessions, k.Session)
	}
}

// registrationOf returns the record of the registration k at the router who, and reports whether it exists. It reads the
// procedure's callee list: registrations are stored only there, so that 100,000 of them need no more than tens of megabytes.
func (m *Machine) registrationOf(who *registry.Member, k registry.RecordKey) (registry.Record, bool) {
	p, ok := m.Table.Find(k.Procedure())
	if !ok {
		return registry.Record{}, false
	}
	e := entryOf(p, who, k.Session)
	if e == nil {
		return registry.Record{}, false
	}
	return p.Record(e), true
}

// OwnRecord returns the local session, registration, subscription or testament with the key k, and reports whether it
// exists.
func (m *Machine) OwnRecord(k registry.RecordKey) (registry.Record, bool) {
	if k.Kind == registry.RegistrationRecord {
		return m.registrationOf(m.Self, k)
	}
	e, ok := m.Own.records[k]
	return e, ok
}

// maxSortedRegistrations is the most registrations of one session that are sorted before being removed in batches of
// Machine.MaxStepSize. A fixed order makes simulation tests with small batches reproducible, but sorting many registrations
// would be too slow.
const maxSortedRegistrations = 16

// ownKeys returns the keys of a local session's registrations, sorted by CompareKeys. If the parameter all is true, it
// includes the subscriptions and testaments. If the session has more than MaxStepSize keys, it returns an unsorted subset
// and true.
func (m *Machine) ownKeys(session wamp.ID, all bool) (keys []registry.RecordKey, more bool) {
	of := m.Own.sessions[session]
	if of == nil {
		return nil, false
	}
	ids := maps.Keys(of.registrations)
	if len(of.registrations) <= maxSortedRegistrations {
		ids = slices.Values(slices.Sorted(ids))
	}
	for id := range ids {
		if len(keys) == m.MaxStepSize {
			return keys, true
		}
		if p, ok := m.Table.Procedures.Get(id); ok {
			if p.Callees().Guarded && entryOf(p, m.Self, session).Left() {
				continue
			}
			keys = append(keys, registry.RecordKey{Realm: p.Key.Realm, URI: p.Key.URI, Match: p.Key.Match, Session: session})
		}
	}
	if all {
		for k := range of.subscriptionsAndTestaments {
			if len(keys) == m.MaxStepSize {
				return keys, true
			}
			keys = append(keys, k)
		}
	}
	slices.SortFunc(keys, registry.CompareKeys)
	return keys, false
}

// FlushOwn sends this router's unsent registry changes to every connected router whose first message (Greet) has arrived.
func (m *Machine) FlushOwn() {
	l := &m.Own
	if l.Flushed == l.Version {
		return
	}
	if len(l.remove) > 0 {
		// First send the additions that were delayed for batching, so that other routers emit their meta events even if this
		// change removes them again.
		m.flushDelayedRecords()
	}
	d := &RecordsChange{From: l.Flushed, To: l.Version, Remove: l.remove}
	if len(l.remove) == 0 {
		d.Add = append(d.Add, l.add...)
	} else { // omit records that were added and removed since the last flush
		for _, e := range l.add {
			if now, ok := m.OwnRecord(e.Key); ok && now == e {
				d.Add = append(d.Add, e)
			}
		}
	}
	l.Flushed = l.Version
	l.remove = nil
	l.urgency = sendWithNextChange
	l.delayedAdds = 0
	clear(l.add)
	l.add = l.add[:0]
	if cap(l.add) > 2*m.MaxStepSize {
		l.add = nil
	}
	m.sendChange(d)
}

func (m *Machine) sendChange(d *RecordsChange) {
	d.encode() // once for all receivers
	for _, p := range m.Peers {
		if p.greeted {
			m.sendAfterTransfer(p, d)
		}
	}
}

// InsertOwn adds a local session, registration, subscription or testament to the replicated registry. It is visible here at
// once, and at other routers after the next flush. InsertOwn always returns true.
func (m *Machine) InsertOwn(e registry.Record, c registry.CalleeHandle) bool {
	u := sendAtOnce
	if e.Key.Kind == registry.SubscriptionRecord {
		u = sendAfterApprovals
	}
	m.insertOwn(e, c, u)
	return true
}

func (m *Machine) insertOwn(e registry.Record, c registry.CalleeHandle, u sendUrgency) {
	events := len(m.Out.MetaEvents)
	m.addRecord(m.Self, &e, c)
	if len(m.Out.MetaEvents) > events {
		u = sendAtOnce // a local subscriber gets a meta event about e, and may tell clients of other routers
	}
	m.Own.insertWith(e, u)
}

// RemoveOwn removes the local session, registration, subscription or testament k from the replicated registry, if it exists.
func (m *Machine) RemoveOwn(k registry.RecordKey) {
	if e, ok := m.OwnRecord(k); ok {
		m.Own.drop(k)
		m.removeRecord(m.Self, &e, false)
	}
}

// onRecordsChange applies the update d to the local copy of the router p's registry records. If an earlier update is
// missing, it requests all records instead. It applies at most limit records and leaves the rest in d; the copy gets the new
// version with the last record. It returns the work done: the number of applied records plus 1.
func (m *Machine) onRecordsChange(p *Peer, d *RecordsChange, limit int) int {
	if d.From != p.Version {
		if d.To > p.Version {
			m.requestWholeList(p)
		}
		d.Add, d.Remove = nil, nil
		return 1
	}
	removed := d.Remove[:min(limit, len(d.Remove))]
	for _, k := range removed {
		m.removePeerRecordByKey(p, k, false)
		if k.Kind == registry.RegistrationRecord {
			m.removePendingGrant(p.ID, k)
		}
	}
	added := d.Add[:min(limit-len(removed), len(d.Add))]
	for _, e := range added {
		m.addPeerRecord(p, e)
	}
	d.Remove, d.Add = d.Remove[len(removed):], d.Add[len(added):]
	if d.applied() {
		m.setVersion(p, d.To)
	}
	return 1 + len(removed) + len(added)
}

// applied reports whether every part of a received change has been applied.
func (c *RecordsChange) applied() bool { return len(c.Add)+len(c.Remove) == 0 }

// setVersion records that the local copy of the router p's registry records has reached version, and schedules an ack.
func (m *Machine) setVersion(p *Peer, version uint64) {
	if !p.Synced {
		p.Synced = true
		p.syncedAt = m.Now
		m.Failover.election.NoteRegistrationsReceived()
		m.dropGrants(func(_ wamp.ID, g *pendingGrant) bool { return g.to == p.ID && g.linkCount < p.linkCount })
	}
	p.listDue = p.partialCopy
	p.Version, p.ackDue = version, true
	m.ackDue = append(m.ackDue, p)
}

// sendAcks sends an ack to each router whose registry changes have just been applied here.
func (m *Machine) sendAcks() {
	for _, p := range m.ackDue {
		if p.ackDue {
			p.ackDue = false
			m.Send(p, &ack{Version: p.Version})
		}
	}
	m.ackDue = m.ackDue[:0]
}

// CheckVersion compares the gossiped version of another router's registry records with the local copy. If the copy is older
// although the link is up, a change was lost or is still in transit. To find out which, it sends a probe, whose answer
// arrives behind any change in transit.
//
// This is only a safety net against defects: a link loses no change without breaking, and each new link compares versions.
func (m *Machine) CheckVersion(id member.ID, version uint64) {
	if p := m.Peer(id); p != nil && p.Linked && p.isBehind(version) && p.versionProbe == 0 {
		m.lastProbe++
		p.versionProbe, p.gossipVersion = m.lastProbe, version
		m.Send(p, &probe{Probe: m.lastProbe})
	}
	m.EndStep()
}

// HasVersion reports whether the copy of a member's records is at least as new as version.
func (m *Machine) HasVersion(id member.ID, version uint64) bool {
	p := m.Peer(id)
	return p != nil && !p.isBehind(version)
}

// isBehind reports whether the copy of p's records is older than version, or has not been confirmed on the current link.
// Registrations wait for that confirmation, so its loss has to be repaired like that of a change.
func (p *Peer) isBehind(version uint64) bool { return p.Version < version || !p.Synced }

// onVersionProbeReply handles the answer to a probe that was sent because the local copy of p's registry records lagged behind
// gossip. If the copy is still too old, an update was lost, and it requests all records again.
func (m *Machine) onVersionProbeReply(p *Peer, probe uint64) {
	if probe != p.versionProbe {
		return
	}
	p.versionProbe = 0
	if p.isBehind(p.gossipVersion) {
		m.requestWholeList(p)
	}
}

// requestWholeList requests all sessions, registrations, subscriptions and testaments of p, unless such a request is pending.
func (m *Machine) requestWholeList(p *Peer) {
	if !p.wholeListRequested {
		p.wholeListRequested = true
		p.listDue = true
		m.Send(p, &wholeListRequest{})
	}
}

// addPeerRecord adds e, a session, registration, subscription or testament at p, to this router's copy of p's records.
func (m *Machine) addPeerRecord(p *Peer, e registry.Record) {
	if old, ok := m.peerRecord(p, e.Key); ok {
		if old == e {
			return
		}
		if e.Key.Kind == registry.RegistrationRecord && old.Stamp == e.Stamp && old.Invoke == e.Invoke && old.Flags == e.Flags {
			m.updateRecord(p.Member, &e)
			return
		}
		m.removePeerRecord(p, &old, false)
	}
	m.addRecord(p.Member, &e, nil)
	if e.Key.Kind == registry.RegistrationRecord {
		m.removePendingGrant(p.ID, e.Key)
	} else {
		p.records[e.Key] = e
	}
	if mayGetMetaEvents(e.Key) {
		// The subscription e may receive meta events. Before it is acknowledged, send the other routers the new local
		// sessions that were held back for batching. Otherwise the subscriber could get a session's on_join after that
		// session's calls.
		m.flushDelayedRecords()
	}
}

// peerRecord returns the local copy of the router p's registry record k, and reports whether it exists.
func (m *Machine) peerRecord(p *Peer, k registry.RecordKey) (registry.Record, bool) {
	if k.Kind == registry.RegistrationRecord {
		return m.registrationOf(p.Member, k)
	}
	e, ok := p.records[k]
	return e, ok
}

func (m *Machine) removePeerRecordByKey(p *Peer, k registry.RecordKey, lost bool) {
	if e, ok := m.peerRecord(p, k); ok {
		m.removePeerRecord(p, &e, lost)
	}
}

func (m *Machine) removePeerRecord(p *Peer, e *registry.Record, lost bool) {
	if e.Key.Kind != registry.RegistrationRecord {
		collections.DeleteAndShrink(&p.records, e.Key, &p.recordsPeak)
	}
	m.removeRecord(p.Member, e, lost)
}

// ListHash returns a hash of all registrations in the cluster, as this router knows them. It is equal on all routers once
// all changes have been replicated. It is derived from the sum of the registrations' hashes, so that it can be updated
// incrementally.
func (m *Machine) ListHash() uint64 {
	var b [8]byte
	binary.BigEndian.PutUint64(b[:], m.hashSum)
	return xxhash.Sum64(b[:])
}
