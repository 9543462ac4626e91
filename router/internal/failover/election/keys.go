package election

import (
	"cmp"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// When calls are distributed by a key, routers choose the callee by the Identity of its registration, or by
// the registration's sequence number if Identity is 0. Each registration has its own number, so the procedures of a service
// would send one key to different instances. Therefore an instance publishes the same Identity for all its procedures, based
// on its instance name or else on its session id.

// distributesCallsByKey reports whether c is a callee of a service's procedure whose calls are distributed among the callees by a key.
func (m *Machine) distributesCallsByKey(c *candidate) bool {
	if c.key.IsService() || !c.list.Open() {
		return false
	}
	d := m.table.Declaration(c.key)
	return d != nil && d.Service != "" && d.Selection == registry.ByKey
}

// sessionIdentity returns the number by which calls with a key are assigned to a callee that has no unique instance name. It
// is even, whereas the numbers derived from names are odd.
func sessionIdentity(session wamp.ID) uint64 { return uint64(session) << 1 }

// hasOlderCalleeWithSameName reports whether an older callee has the same instance name and principal as c. It compares the ages of
// sessions, because processes that start together can register each procedure in a different order. It ignores whether the
// other callee is currently treated as the name's owner, so that two callees cannot pass the name back and forth.
func (m *Machine) hasOlderCalleeWithSameName(c *candidate) bool {
	return slices.ContainsFunc(c.list.Named(c.instance), func(e *registry.Entry) bool {
		return e.Standing().Principal == c.principal && !e.Left() && e.Member.Up.Load() && m.joinedBefore(e, c.entry)
	})
}

// joinedBefore reports whether the session of a began before the session of b. If either session is unknown, it compares the
// registrations.
func (m *Machine) joinedBefore(a, b *registry.Entry) bool {
	first, knowsFirst := m.table.Sessions.Get(a.Session)
	second, knowsSecond := m.table.Sessions.Get(b.Session)
	if !knowsFirst || !knowsSecond {
		return isOlder(a, b)
	}
	return cmp.Or(cmp.Compare(first.Stamp, second.Stamp), cmp.Compare(a.Session, b.Session)) < 0
}
