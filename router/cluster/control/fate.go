package control

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// A client notices the crash of its router sooner than the members agree that the router is gone. If it registers
// again at once, its own earlier registration is in the way. So an owner refuses nothing because of a callee whose
// member is out of reach, or too busy to report which sessions have left. The ask waits until that member is gone or back.

// doubtedAsk is an ask that waits for the fate of a member.
type doubtedAsk struct {
	queuedAsk
	member *Peer
}

// awaitFate keeps an ask that is about to be refused, if the reason may be a member that is lost. It reports whether it did.
func (m *Machine) awaitFate(from *Peer, a *ask) bool {
	key := a.Key.Procedure()
	for _, p := range m.Peers {
		if !m.inDoubt(p) {
			continue
		}
		inTheWay := slices.ContainsFunc(m.pendingGrants[key], func(g pendingGrant) bool { return g.to == p.ID })
		if procedure, ok := m.Table.Find(key); ok && !inTheWay {
			inTheWay = procedure.Callees().Find(func(e *registry.Entry) bool { return e.Member == p.Member }) != nil
		}
		if inTheWay {
			m.doubtedAsks = append(m.doubtedAsks, doubtedAsk{queuedAsk{from, a}, p})
			return true
		}
	}
	return false
}

// inDoubt reports whether a member is out of reach or late, and not gone. In Majority mode that can last for as long as others
// reach the member, so the doubt ends when Available mode would give the member up.
func (m *Machine) inDoubt(p *Peer) bool {
	if (p.Up.Load() && p.overdueProbe == 0) || p.Dropped.Load() {
		return false
	}
	return p.Linked || m.Now.Sub(p.DownSince) < goneUnrelayed+time.Second
}

// decideDoubted decides the asks whose wait is over, as many as a step can handle.
func (m *Machine) decideDoubted() {
	var due []doubtedAsk
	m.doubtedAsks = slices.DeleteFunc(m.doubtedAsks, func(d doubtedAsk) bool {
		if len(due) == 4*m.MaxStepSize || m.inDoubt(d.member) {
			return false
		}
		due = append(due, d)
		return true
	})
	for _, d := range due {
		if d.from == nil || d.from.Linked { // otherwise it asks again
			m.onAsk(d.from, d.ask)
		}
	}
}
