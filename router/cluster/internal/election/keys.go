package election

import (
	"cmp"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Routers of every release assign keys by the Identity of a record, or by its stamp if it has none. Each registration
// has its own stamp, so the procedures of a service would send one key to different workers. Therefore a worker has the
// same Identity in all of them: that of its name, or else one of its session. Since that is in the record, older
// routers choose the same worker.

// sharesKeys reports whether a candidate is a worker of a service's procedure that selects by key.
func (m *Machine) sharesKeys(c *candidate) bool {
	if c.key.IsService() || !c.list.Open() {
		return false
	}
	d := m.table.Declaration(c.key)
	return d != nil && d.Service != "" && d.Selection == registry.ByKey
}

// sessionIdentity returns the identity of a worker without a name of its own. It is even, and those of names are odd.
func sessionIdentity(session wamp.ID) uint64 { return uint64(session) << 1 }

// hasOlderNamesake reports whether the name of a worker belongs to another one. Sessions are compared, because processes
// that start together register each procedure in another order. The answer does not depend on whether the other worker
// uses the name: an older router compares registrations, and the two would pass the name back and forth.
func (m *Machine) hasOlderNamesake(c *candidate) bool {
	return slices.ContainsFunc(c.list.Named(c.instance), func(e *registry.Entry) bool {
		return e.Standing().Principal == c.principal && !e.Left() && e.Member.Up.Load() && m.joinedBefore(e, c.entry)
	})
}

// joinedBefore reports whether the session of a began before that of b. If one is not known, the registrations decide.
func (m *Machine) joinedBefore(a, b *registry.Entry) bool {
	first, knowsFirst := m.table.Sessions.Get(a.Session)
	second, knowsSecond := m.table.Sessions.Get(b.Session)
	if !knowsFirst || !knowsSecond {
		return isOlder(a, b)
	}
	return cmp.Or(cmp.Compare(first.Stamp, second.Stamp), cmp.Compare(a.Session, b.Session)) < 0
}
