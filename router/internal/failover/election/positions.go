package election

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// An instance that reconnects keeps its position in the order in which standbys take over. If its router tells it to
// reconnect elsewhere, it stays in the callee list for failover.returnWithin, and calls wait if it is the active instance.
// If its router is lost or that time is over, a standby takes over, and each router only remembers the position.

const (
	// positionTTL is how long routers remember a disconnected instance's position in the order in which standbys take over.
	positionTTL = time.Minute
	// maxPositions limits for how many disconnected instances one election remembers the position in the take-over order.
	maxPositions = 256
)

// instanceInfo holds the instance name and principal of a local session in an election, and tracks its health and
// reconnection.
type instanceInfo struct {
	instance, authID, principal string
	identity                    uint64
	// nameTaken is true if this instance's name is in failover.prefer, but another principal used the name first. It stays
	// set when that principal's instance fails, so that an impostor gains no preference by the failure. It is never cleared.
	nameTaken    bool
	healthySince time.Time
	// closedAt is when the session ended after its router had told it to reconnect elsewhere. The time to reconnect,
	// failover.returnWithin, counts from then.
	closedAt time.Time
	// reconnectListVersion is the version of this router's replicated registration list that gave a reconnected instance its
	// old position in the take-over order. Once the other routers have acknowledged that version, they all know of the
	// reconnection.
	reconnectListVersion uint64
}

// RememberedPosition is a disconnected instance's position (Place) in the order in which standbys take over. The instance
// regains it if it reconnects in time.
type RememberedPosition struct {
	Instance, Principal string
	Identity, Place     uint64
	// Remaining is how much longer the position is remembered, as sent to other routers. until is the same expiry on the
	// local clock.
	Remaining time.Duration
	until     time.Time
}

func (m *Machine) nameOf(session wamp.ID) instanceInfo {
	instance, authID, identity := m.table.InstanceOf(session)
	return instanceInfo{instance: instance, authID: authID, identity: identity, principal: m.table.PrincipalOf(session)}
}

// notePosition is called when the callee e is removed from an election. If its router was lost or has told it to reconnect
// elsewhere, its position in the take-over order is remembered for its return. An instance that has left by itself loses
// that position.
func (m *Machine) notePosition(el *election, list *registry.CalleeList, e *registry.Entry) {
	s := e.Standing()
	if !s.Returns || s.Service != "" || !list.Held {
		return
	}
	if !s.Away && e.Member.Up.Load() {
		delete(el.positions, s.Identity)
		return
	}
	m.rememberPosition(el, RememberedPosition{Instance: s.Instance, Principal: s.Principal, Identity: s.Identity, Place: e.Place(), Remaining: positionTTL})
}

func (m *Machine) rememberPosition(el *election, p RememberedPosition) {
	if len(el.positions) >= maxPositions {
		maps.DeleteFunc(el.positions, func(_ uint64, old RememberedPosition) bool { return !m.now.Before(old.until) })
	}
	if len(el.positions) < maxPositions {
		p.until = m.now.Add(p.Remaining)
		put(&el.positions, p.Identity, p)
	}
}

// DropExpired frees two kinds of expired data: the position that a disconnected instance had among the standbys, and the
// list of procedures that a formerly active instance had registered. It only saves memory, and affects no election.
func (m *Machine) DropExpired() {
	for _, el := range m.elections {
		maps.DeleteFunc(el.positions, func(_ uint64, p RememberedPosition) bool { return !m.now.Before(p.until) })
		el.history.expirePreviouslyServed(m.now)
	}
}

// wakeCalleesWithSameName is called when the callee e has changed. It makes the election el reevaluate the local callees
// that have the same instance name.
func (m *Machine) wakeCalleesWithSameName(el *election, list *registry.CalleeList, e *registry.Entry) {
	if e.Standing().Instance == "" {
		return
	}
	for _, other := range list.Named(e.Standing().Instance) {
		if other.Member == m.self {
			el.markDue(other.Session)
		}
	}
}

func isOlder(a, b *registry.Entry) bool {
	return cmp.Or(cmp.Compare(a.Place(), b.Place()), cmp.Compare(a.Stamp, b.Stamp)) < 0
}

// nameConflicts compares callee, which has the name and principal in own, with the older callees of that name. duplicate is true
// if a reachable one has the same principal. taken is true if a preferred one has another principal.
func nameConflicts(list *registry.CalleeList, callee *registry.Entry, own *registry.Standing) (duplicate, taken bool) {
	for _, e := range list.Named(own.Instance) {
		other := e.Standing()
		if other.Identity != 0 && e.Session != callee.Session && isOlder(e, callee) {
			duplicate = duplicate || (other.SameInstance(own) && !other.Left && e.Member.Up.Load())
			taken = taken || (!other.SameInstance(own) && other.Rank != 0)
		}
	}
	return duplicate, taken
}

// updateInstanceName sets the instance name, and the hash that identifies the instance, in c's replicated state. If an older,
// reachable callee has the same name and principal, the hash is 0, so that c is treated as unnamed.
func (m *Machine) updateInstanceName(c *candidate) {
	if c.identity == 0 {
		return
	}
	duplicate, taken := nameConflicts(c.list, c.entry, &registry.Standing{Instance: c.instance, Identity: c.identity, Principal: c.principal})
	c.nameTaken = c.nameTaken || taken
	if m.distributesCallsByKey(c) {
		duplicate = m.hasOlderCalleeWithSameName(c)
	}
	s := &c.next
	if duplicate && (s.Identity != 0 || s.Instance == "") {
		m.logger.Warn("two callees have the same instance; the younger one is treated as unnamed",
			"instance", c.instance, "procedure", c.key.URI, "realm", c.key.Realm, "session", c.entry.Session)
	}
	s.Instance = c.instance
	s.Identity = 0
	if !duplicate {
		s.Identity = c.identity
		s.Principal = c.principal
	}
}

// inheritPosition gives a reconnected instance its former position in the take-over order. It sets the flag Returning until
// all routers have the new registration. The old registration stays until then, or calls would go to another instance in
// between.
func (m *Machine) inheritPosition(c *candidate) {
	s := &c.next
	if s.Identity == 0 {
		return
	}
	position := cmp.Or(s.Place, c.entry.Stamp)
	for _, e := range c.list.Named(c.instance) {
		old := e.Standing()
		if (old.Away || (old.Returns && !e.Member.Up.Load())) && old.SameInstance(s) && e.Place() < position {
			s.Place = e.Place()
			s.Settled = old.Settled && old.Away
			s.Returning = old.Away
			c.reconnectListVersion = m.host.Version() + 1
			return
		}
	}
	kept, ok := c.election.positions[s.Identity]
	if ok && kept.Instance == s.Instance && kept.Principal == s.Principal && kept.Place < position && m.now.Before(kept.until) {
		s.Place = kept.Place
		delete(c.election.positions, s.Identity)
	}
	if s.Returning {
		s.Returning = !m.host.Acknowledged(c.reconnectListVersion)
		m.poll(c)
	}
}

// returningEntry returns the new registration that c's instance has made after it was told to reconnect elsewhere, or nil.
func returningEntry(c *candidate) *registry.Entry {
	var best *registry.Entry
	for _, e := range c.list.Named(c.next.Instance) {
		if e.Standing().SameInstance(&c.next) && e.Place() <= c.entry.Place() && !e.Standing().Returning {
			best = c.list.Better(best, e)
		}
	}
	return best
}

// hasReturned reports whether c's instance has registered again after it was told to reconnect elsewhere. The active
// instance of a service must have registered all its required procedures again.
func (m *Machine) hasReturned(c *candidate) bool {
	e := returningEntry(c)
	return e != nil && (!c.phase.isElected() || len(m.missingProcedures(c, e)) == 0)
}

// awaitsReturn reports whether c's ended registration must stay in the callee list, because its instance was told to
// reconnect elsewhere and may still do so.
func (m *Machine) awaitsReturn(c *candidate) bool {
	if !c.next.Away {
		return false
	}
	// Keep an ended registration of a service's procedure for as long as the service waits for the instance to reconnect;
	// see wakeEndedRegistrations.
	if c.next.Service != "" {
		return m.list(serviceKey(c.key, c.next.Service)).FindSession(m.self, c.entry.Session) != nil
	}
	if m.sessionOpen(c.entry.Session) {
		m.poll(c)
		return !m.hasReturned(c) || !m.callsToFinish(c).Done()
	}
	if c.closedAt.IsZero() {
		c.closedAt = m.now
	}
	deadline := c.closedAt.Add(c.settings.ReturnWithin)
	m.wakeAt(c, deadline)
	return !m.hasReturned(c) && m.now.Before(deadline)
}

// wakeEndedRegistrations is called when a session is removed from a service's election. It queues the session's ended
// registrations, which were kept in case the instance reconnected, so that they are removed too.
func (m *Machine) wakeEndedRegistrations(service Key, candidacy *registry.Entry) {
	r := m.proceduresByInstance[service][candidacy.Session]
	if r == nil || r.registered == len(r.procedures) {
		return
	}
	for _, key := range sortedKeys(r.procedures) {
		m.wakeSession(key, candidacy.Session)
	}
}

// positionsOf returns the take-over positions that el still remembers for disconnected instances, in the form that is sent
// to another router.
func (m *Machine) positionsOf(el *election) (positions []RememberedPosition) {
	for _, identity := range slices.Sorted(maps.Keys(el.positions)) {
		p := el.positions[identity]
		p.Remaining = p.until.Sub(m.now)
		p.until = noTime
		if p.Remaining > 0 {
			positions = append(positions, p)
		}
	}
	return positions
}
