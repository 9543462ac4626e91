package control

import (
	"fmt"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster/member"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// queuedAsk is a received registration request that waits until this member has become the owner of the procedure's slot, or
// has confirmed that it still is.
type queuedAsk struct {
	from *Peer // nil for this member itself
	ask  *ask
}

// pendingGrant is a registration that this member has granted as the owner, but that is not yet in the record list of the
// callee's router.
type pendingGrant struct {
	to member.ID
	// linkCount identifies the connection on which the approval was sent, by Peer.linkCount at that time.
	linkCount uint64
	key       registry.RecordKey
	stamp     uint64
	invoke    registry.Policy
	publicID  wamp.ID
}

// policyMismatch returns the error for a registration with another policy than the existing one.
func policyMismatch(uri string, existing, invoke registry.Policy) *registry.Error {
	return &registry.Error{URI: wamp.ErrInvocationPolicyMismatch, Message: fmt.Sprintf(
		"%q is registered with invoke %q, this registration asks for %q; register with invoke %q", uri, existing, invoke, existing)}
}

// alreadyExists returns the error for a second callee of a procedure with policy single.
func alreadyExists(uri string) *registry.Error {
	return &registry.Error{URI: wamp.ErrProcedureAlreadyExists, Message: fmt.Sprintf(
		"%q is registered already and its invoke is \"single\", which allows one callee; a shared registration needs invoke roundrobin, random, first or last from every callee", uri)}
}

// onAsk grants or refuses a registration request, if this member owns the procedure's slot. from is nil for this member's
// own requests.
func (m *Machine) onAsk(from *Peer, a *ask) { m.decideAsk(from, a, 0) }

// decideAsk implements onAsk. probe is the number of a probe that was sent after the request arrived, or 0. The record list
// of each member that has answered it is at least as new as the request, so a departed callee there causes no refusal.
func (m *Machine) decideAsk(from *Peer, a *ask, probe uint64) {
	id := m.Table.IDOf(a.Key.Procedure())
	slot := &m.Table.Slots[registry.SlotOf(id)]
	epoch := m.Table.ActingEpoch(slot, m.Now)
	if epoch == 0 || m.Merging() {
		if epoch == 0 && (m.ownershipCheck != nil && slot.Active.Load() != 0 || m.claiming != nil && m.claiming.slots.Has(slot.ID)) {
			m.queuedAsks = append(m.queuedAsks, queuedAsk{from, a})
			return
		}
		m.answerAsk(from, &grant{Ask: a.Ask, NotOwner: true})
		return
	}
	if p, ok := m.Table.Find(a.Key.Procedure()); ok {
		m.removeDropped(p)
	}
	g := m.decideGrant(from, a)
	if g.Error != "" && probe == 0 && m.mayHaveEnded(a.Key.Procedure(), from) {
		m.Refresh(func() { m.decideAsk(from, a, m.refreshedProbe) })
		return
	}
	if g.Error != "" && m.postponeRefusal(from, a, probe) {
		return
	}
	g.Ask, g.Epoch, g.Key = a.Ask, epoch, a.Key
	m.answerAsk(from, g)
}

func (m *Machine) answerAsk(from *Peer, g *grant) {
	if from == nil {
		m.onGrant(m.Self, g)
		return
	}
	m.Send(from, g)
}

// decideGrant applies the rules of shared registrations. Only the owner does this, so they hold for
// the whole cluster.
func (m *Machine) decideGrant(from *Peer, a *ask) *grant {
	to := m.Self
	if from != nil {
		to = from.Member
	}
	key := a.Key.Procedure()
	v := registry.NoCallees
	if p, ok := m.Table.Find(key); ok {
		v = p.Callees()
	}
	given := m.pendingGrants[key]
	if e := v.FindSession(to, a.Key.Session); e != nil {
		return granted(e.Stamp, e.Invoke, e.PublicID)
	}
	for _, g := range given {
		if g.to == to.ID && g.key == a.Key {
			return granted(g.stamp, g.invoke, g.publicID)
		}
	}

	existing, taken := m.policyInUse(v, given, a.Key.Session)
	invoke := a.Invoke
	declared := m.Table.Declaration(key)
	switch {
	case declared != nil && declared.Override:
		invoke = declared.Invoke
	case declared != nil && taken && existing != declared.Invoke:
		// The declared policy differs from the callees' policy, so no REGISTER can match both. The edited declaration may be
		// a mistake, and must not by itself send calls to standbys.
		return &grant{Error: wamp.ErrInvocationPolicyMismatch, Text: fmt.Sprintf(
			"%q is declared with invoke %q, but its callees have registered with %q; declare enforcement: Override to change the policy while they run",
			key.URI, declared.Invoke, existing)}
	case declared != nil && declared.Invoke != invoke:
		return &grant{Error: wamp.ErrInvocationPolicyMismatch, Text: fmt.Sprintf(
			"%q is declared with invoke %q, this registration asks for %q; register with invoke %q",
			key.URI, declared.Invoke, invoke, declared.Invoke)}
	}
	if key.IsService() && (invoke == registry.RoundRobin || invoke == registry.Random) {
		invoke = registry.First // a pool's service records stay standbys, even without the declaration
	}
	stamp := uint64(m.Now.UnixMicro())
	if stamp <= m.maxStamp { // the two sides of a split must not continue with the same stamps
		stamp = m.maxStamp + 1 + uint64(m.random(256))
	}
	switch {
	case taken && existing != invoke:
		refused := policyMismatch(key.URI, existing, invoke)
		return &grant{Error: refused.URI, Text: refused.Message}
	case taken && invoke == registry.Single:
		refused := alreadyExists(key.URI)
		return &grant{Error: refused.URI, Text: refused.Message}
	}
	m.maxStamp = stamp
	pending := pendingGrant{to: to.ID, key: a.Key, stamp: stamp, invoke: invoke, publicID: m.choosePublicID(v, given)}
	if from != nil {
		pending.linkCount = from.linkCount
	}
	m.pendingGrants[key] = append(given, pending)
	return granted(stamp, invoke, pending.publicID)
}

// policyInUse returns the policy of the callees or pending grants that a session would join, and reports whether there are any.
func (m *Machine) policyInUse(v *registry.CalleeList, given []pendingGrant, session wamp.ID) (registry.Policy, bool) {
	switch {
	case m.occupied(v, session):
		return v.Invoke, true
	case len(given) > 0:
		return given[0].invoke, true
	}
	return registry.Single, false
}

// settleGrant stops tracking the approved registration k of the member to, because that member has announced the
// registration or never will.
func (m *Machine) settleGrant(to member.ID, k registry.RecordKey) {
	key := k.Procedure()
	rest := slices.DeleteFunc(m.pendingGrants[key], func(g pendingGrant) bool { return g.to == to && g.key == k })
	if len(rest) == 0 {
		delete(m.pendingGrants, key)
	} else {
		m.pendingGrants[key] = rest
	}
}

func (m *Machine) onDecline(p *Peer, g *decline) {
	m.settleGrant(p.ID, g.Key)
}

// dropAsksFrom removes the queued registration requests and pending grants of a member that is gone.
func (m *Machine) dropAsksFrom(p *Peer) {
	m.queuedAsks = slices.DeleteFunc(m.queuedAsks, func(q queuedAsk) bool { return q.from == p })
	m.dropGrants(func(_ wamp.ID, g *pendingGrant) bool { return g.to == p.ID })
}

// dropGrants removes the pending grants for which the function which returns true. Callers use it when a grant's record has
// either arrived or no longer can: the member is gone, its list was copied again after a broken link, or every member has
// promised to refuse the epoch.
func (m *Machine) dropGrants(which func(wamp.ID, *pendingGrant) bool) {
	for key, given := range m.pendingGrants {
		rest := slices.DeleteFunc(given, func(g pendingGrant) bool { return which(key.Hash(), &g) })
		if len(rest) == 0 {
			delete(m.pendingGrants, key)
		} else {
			m.pendingGrants[key] = rest
		}
	}
}

// answerQueued retries all registration requests that waited for this member to own their slots.
func (m *Machine) answerQueued() { m.replayQueued(func(registry.SlotID) bool { return true }) }

// refuseQueued answers the queued registration requests for slots that another member owns now, so that they are sent there.
func (m *Machine) refuseQueued() {
	m.replayQueued(func(s registry.SlotID) bool { return m.Table.Slots[s].Owner.Load() != m.Self })
}

// replayQueued retries the queued registration requests whose slots satisfy selected, and keeps the others.
func (m *Machine) replayQueued(selected func(registry.SlotID) bool) {
	queued := m.queuedAsks
	m.queuedAsks = nil
	for _, q := range queued {
		if selected(registry.SlotOf(registry.RegistrationID(q.ask.Key.Realm, q.ask.Key.Match, q.ask.Key.URI))) {
			m.onAsk(q.from, q.ask)
		} else {
			m.queuedAsks = append(m.queuedAsks, q)
		}
	}
}
