package election

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// An instance that returns in another session keeps its place. If its router sends it away, its record stays for
// returnWithin, and the calls of a holder wait. If its router is lost or returnWithin is over, a standby takes over, and
// each router only remembers the place.

const (
	// placeMemory is how long a place is remembered.
	placeMemory = time.Minute
	// maxPlaces bounds the places that are remembered for one election.
	maxPlaces = 256
)

// name is the part of a seat that identifies the instance.
type name struct {
	instance, authID, principal string
	identity                    uint64
	// nameTaken reports that another principal had the preferred name first. It stays set when that principal fails,
	// so that an impostor gains no preference by the failure. It ends only with the seat.
	nameTaken    bool
	healthySince time.Time
	// closedAt is when the session of a record that is away ended.
	closedAt time.Time
	// returnVersion is the version of this router's list that has the place of an instance that has returned.
	returnVersion uint64
}

// RememberedPlace is the place of an instance that has no record.
type RememberedPlace struct {
	Instance, Principal string
	Identity, Place     uint64
	// Remaining is set in messages, and until at a router.
	Remaining time.Duration
	until     time.Time
}

func (m *Machine) nameOf(session wamp.ID) name {
	instance, authID, identity := m.table.InstanceOf(session)
	return name{instance: instance, authID: authID, identity: identity, principal: m.table.PrincipalOf(session)}
}

// notePlace handles the removal of a candidate's record. If its router was lost or has sent it away, the instance may connect
// again, so its position in the order of candidates is remembered. An instance that has left by itself loses that position.
func (m *Machine) notePlace(el *election, list *registry.CalleeList, e *registry.Entry) {
	s := e.Standing()
	if !s.Returns || s.Service != "" || !list.Held {
		return
	}
	if !s.Away && e.Member.Up.Load() {
		delete(el.places, s.Identity)
		return
	}
	m.rememberPlace(el, RememberedPlace{Instance: s.Instance, Principal: s.Principal, Identity: s.Identity, Place: e.Place(), Remaining: placeMemory})
}

func (m *Machine) rememberPlace(el *election, p RememberedPlace) {
	if el.places == nil {
		el.places = map[uint64]RememberedPlace{}
	}
	if len(el.places) >= maxPlaces {
		maps.DeleteFunc(el.places, func(_ uint64, old RememberedPlace) bool { return !m.now.Before(old.until) })
	}
	if len(el.places) < maxPlaces {
		p.until = m.now.Add(p.Remaining)
		el.places[p.Identity] = p
	}
}

// wakeNamesakes marks the candidates of this router that have the instance name of a changed record.
func (m *Machine) wakeNamesakes(el *election, list *registry.CalleeList, e *registry.Entry) {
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

// deriveName sets the identity of a candidate. A name belongs to the oldest reachable candidate that has it.
func (m *Machine) deriveName(c *candidate) {
	if c.identity == 0 {
		return
	}
	twin := false
	own := standing.Standing{Instance: c.instance, Identity: c.identity, Principal: c.principal}
	for _, e := range c.list.Named(c.instance) {
		other := e.Standing()
		if other.Identity == 0 || e.Session == c.entry.Session || !isOlder(e, c.entry) {
			continue
		}
		twin = twin || (other.SameInstance(&own) && !other.Left && e.Member.Up.Load())
		c.nameTaken = c.nameTaken || (!other.SameInstance(&own) && other.Rank != 0)
	}
	if m.sharesKeys(c) {
		twin = m.hasOlderNamesake(c)
	}
	s := &c.next
	if twin && (s.Identity != 0 || s.Instance == "") {
		m.logger.Warn("two callees have the same instance; the younger one is treated as unnamed",
			"instance", c.instance, "procedure", c.key.URI, "realm", c.key.Realm, "session", c.entry.Session)
	}
	s.Instance = c.instance
	s.Identity = 0
	if !twin {
		s.Identity = c.identity
		s.Principal = c.principal
	}
}

// inheritPlace gives a candidate the place of its instance. A record that is away stays until all routers have the new
// one, or calls would go elsewhere in between.
func (m *Machine) inheritPlace(c *candidate) {
	s := &c.next
	if s.Identity == 0 {
		return
	}
	place := cmp.Or(s.Place, c.entry.Stamp)
	for _, e := range c.list.Named(c.instance) {
		old := e.Standing()
		if (old.Away || (old.Returns && !e.Member.Up.Load())) && old.SameInstance(s) && e.Place() < place {
			s.Place = e.Place()
			s.Settled = old.Settled && old.Away
			s.Returning = old.Away
			c.returnVersion = m.host.Version() + 1
			return
		}
	}
	kept, ok := c.election.places[s.Identity]
	if ok && kept.Instance == s.Instance && kept.Principal == s.Principal && kept.Place < place && m.now.Before(kept.until) {
		s.Place = kept.Place
		delete(c.election.places, s.Identity)
	}
	if s.Returning {
		s.Returning = !m.host.Acknowledged(c.returnVersion)
		m.poll(c)
	}
}

// heir returns the new record of an instance that is away, or nil.
func heir(c *candidate) *registry.Entry {
	var best *registry.Entry
	for _, e := range c.list.Named(c.next.Instance) {
		if e.Standing().SameInstance(&c.next) && e.Place() <= c.entry.Place() && !e.Standing().Returning {
			best = c.list.Better(best, e)
		}
	}
	return best
}

// hasReturned reports whether an instance that is away has registered again. The holder of a service has returned when it
// has all its procedures.
func (m *Machine) hasReturned(c *candidate) bool {
	e := heir(c)
	return e != nil && (!c.phase.holds() || len(m.missing(c, e)) == 0)
}

// awaitsReturn reports whether a record is away and has to stay, because its instance may still return.
func (m *Machine) awaitsReturn(c *candidate) bool {
	if !c.next.Away {
		return false
	}
	if c.next.Service != "" { // it stays as long as its candidacy, whose removal wakes it
		return m.list(serviceKey(c.key, c.next.Service)).FindSession(m.self, c.entry.Session) != nil
	}
	if m.sessionOpen(c.entry.Session) {
		m.poll(c)
		return !m.hasReturned(c) || !m.workOf(c).Done()
	}
	if c.closedAt.IsZero() {
		c.closedAt = m.now
	}
	deadline := c.closedAt.Add(c.settings.ReturnWithin)
	m.wakeAt(c, deadline)
	return !m.hasReturned(c) && m.now.Before(deadline)
}

// wakeAwayRecords derives the records that have stayed for a candidacy, when that is removed.
func (m *Machine) wakeAwayRecords(service Key, candidacy *registry.Entry) {
	r := m.rosters[service][candidacy.Session]
	if r == nil || r.registered == len(r.procedures) {
		return
	}
	for _, key := range sortedKeys(r.procedures) {
		m.wakeSession(key, candidacy.Session)
	}
}

// placesOf returns the places that an election remembers, for another router.
func (m *Machine) placesOf(el *election) (places []RememberedPlace) {
	for _, identity := range slices.Sorted(maps.Keys(el.places)) {
		p := el.places[identity]
		p.Remaining = p.until.Sub(m.now)
		p.until = noTime
		if p.Remaining > 0 {
			places = append(places, p)
		}
	}
	return places
}
