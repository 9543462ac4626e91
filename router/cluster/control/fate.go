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
	// probe is the one that the member has yet to answer, or 0 if the member is out of reach.
	probe uint64
}

// awaitFate keeps an ask that is about to be refused, if the reason may be a member that is lost. It reports whether it did.
func (m *Machine) awaitFate(from *Peer, a *ask, probe uint64) bool {
	key := a.Key.Procedure()
	for _, p := range m.Peers {
		if !m.inDoubt(p, probe) {
			continue
		}
		inTheWay := slices.ContainsFunc(m.pendingGrants[key], func(g pendingGrant) bool { return g.to == p.ID })
		if procedure, ok := m.Table.Find(key); ok && !inTheWay {
			inTheWay = procedure.Callees().Find(func(e *registry.Entry) bool { return e.Member == p.Member }) != nil
		}
		if inTheWay {
			if !p.Up.Load() {
				probe = 0
			}
			m.doubtedAsks = append(m.doubtedAsks, doubtedAsk{queuedAsk{from, a}, p, probe})
			return true
		}
	}
	return false
}

// inDoubt reports whether a member that is not gone is out of reach, or has yet to answer a probe. In Majority mode that can
// last for as long as others reach the member, so the doubt ends when Available mode would give the member up.
func (m *Machine) inDoubt(p *Peer, probe uint64) bool {
	if (p.Up.Load() && p.answeredProbe >= probe) || p.Dropped.Load() {
		return false
	}
	return p.Linked || m.Now.Sub(p.DownSince) < goneUnrelayed+time.Second
}

// decideDoubted decides the asks whose wait is over, as many as a step can handle.
func (m *Machine) decideDoubted() {
	var due []doubtedAsk
	m.doubtedAsks = slices.DeleteFunc(m.doubtedAsks, func(d doubtedAsk) bool {
		if len(due) == 4*m.MaxStepSize || m.inDoubt(d.member, d.probe) {
			return false
		}
		due = append(due, d)
		return true
	})
	for _, d := range due {
		if d.from == nil || d.from.Linked { // otherwise it asks again
			m.decideAsk(d.from, d.ask, d.probe)
		}
	}
}
