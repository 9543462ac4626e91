package control

import (
	"fmt"
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// queuedRegisterRequest is a registration request that this router is asked to approve. It waits until the router has become the owner
// of the procedure, or has confirmed that it still is.
type queuedRegisterRequest struct {
	from    *Peer // the router that sent the request; nil for this router
	request *registerRequest
}

// pendingGrant is a registration that this router has approved, but that the callee's router has not announced yet.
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

// onRegisterRequest approves or refuses a registration request, if this router owns the procedure. from is the callee's router, or nil
// for this router.
func (m *Machine) onRegisterRequest(from *Peer, a *registerRequest) {
	m.decideRegisterRequest(from, a, 0)
}

// decideRegisterRequest approves or refuses the registration request a, if this router owns the procedure. Before a refusal, it probes
// the other routers for their latest changes and runs again, since the conflicting callee may have left. probe is the number
// of that probe message, or 0 if none was sent.
func (m *Machine) decideRegisterRequest(from *Peer, a *registerRequest, probe uint64) {
	id := m.Table.IDOf(a.Key.Procedure())
	slot := &m.Table.Slots[registry.SlotOf(id)]
	epoch := m.Table.ActingEpoch(slot, m.Now)
	if epoch == 0 || m.Merging() {
		if epoch == 0 && (m.ownershipCheck != nil && slot.Active.Load() != 0 || m.currentSlotClaim != nil && m.currentSlotClaim.slots.Has(slot.ID)) {
			m.queuedRegisterRequests = append(m.queuedRegisterRequests, queuedRegisterRequest{from, a})
			return
		}
		m.answerRegisterRequest(from, &registrationGrant{RequestNumber: a.RequestNumber, NotOwner: true})
		return
	}
	if p, ok := m.Table.Find(a.Key.Procedure()); ok {
		m.removeCalleesOfLostMembers(p)
	}
	g := m.decideGrant(from, a)
	if g.Error != "" && probe == 0 && m.mayHaveStaleCallees(a.Key.Procedure(), from) {
		m.Refresh(func() { m.decideRegisterRequest(from, a, m.lastRefreshProbe) })
		return
	}
	if g.Error != "" && m.postponeRefusal(from, a, probe) {
		return
	}
	g.RequestNumber = a.RequestNumber
	g.Epoch = epoch
	g.Key = a.Key
	m.answerRegisterRequest(from, g)
}

func (m *Machine) answerRegisterRequest(from *Peer, g *registrationGrant) {
	if from == nil {
		m.onGrant(m.Self, g)
		return
	}
	m.Send(from, g)
}

// decideGrant checks the request a against the rules of shared registrations, and returns the approval or refusal. Only the
// router that owns the procedure does this, so the rules hold for the whole cluster.
func (m *Machine) decideGrant(from *Peer, a *registerRequest) *registrationGrant {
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
		return newApproval(e.Stamp, e.Invoke, e.PublicID)
	}
	for _, g := range given {
		if g.to == to.ID && g.key == a.Key {
			return newApproval(g.stamp, g.invoke, g.publicID)
		}
	}

	existing, taken := m.policyInUse(v, given, a.Key.Session)
	invoke := a.Invoke
	declared := m.Table.Declaration(key)
	switch {
	case declared != nil && declared.Override:
		invoke = declared.Invoke
	case declared != nil && taken && existing != declared.Invoke:
		// The manifest declares another invocation policy than the existing callees use, so no REGISTER can match both. The
		// callees are not switched to the declared policy: the edit may be a mistake, and must not by itself send calls to
		// standbys.
		return &registrationGrant{Error: wamp.ErrInvocationPolicyMismatch, Text: fmt.Sprintf(
			"%q is declared with invoke %q, but its callees have registered with %q; declare enforcement: Override to change the policy while they run",
			key.URI, declared.Invoke, existing)}
	case declared != nil && declared.Invoke != invoke:
		return &registrationGrant{Error: wamp.ErrInvocationPolicyMismatch, Text: fmt.Sprintf(
			"%q is declared with invoke %q, this registration asks for %q; register with invoke %q, or declare enforcement: Override",
			key.URI, declared.Invoke, invoke, declared.Invoke)}
	}
	if key.IsService() && (invoke == registry.RoundRobin || invoke == registry.Random) {
		// The instances of a load-balanced service share its calls, but only one of them is elected to run its background
		// job. So their entries in the service's internal list get the policy "first", which holds even without the
		// WampService.
		invoke = registry.First
	}
	stamp := uint64(m.Now.UnixMicro())
	if stamp <= m.maxStamp { // stamps order the callees; jitter keeps the sides of a network partition from picking equal ones
		stamp = m.maxStamp + 1 + uint64(m.random(256))
	}
	switch {
	case taken && existing != invoke:
		refused := policyMismatch(key.URI, existing, invoke)
		return &registrationGrant{Error: refused.URI, Text: refused.Message}
	case taken && invoke == registry.Single:
		refused := alreadyExists(key.URI)
		return &registrationGrant{Error: refused.URI, Text: refused.Message}
	}
	m.maxStamp = stamp
	pending := pendingGrant{to: to.ID, key: a.Key, stamp: stamp, invoke: invoke, publicID: m.choosePublicID(v, given)}
	if from != nil {
		pending.linkCount = from.linkCount
	}
	m.pendingGrants[key] = append(given, pending)
	return newApproval(stamp, invoke, pending.publicID)
}

// policyInUse returns the invocation policy that a new REGISTER of session must match. That is the policy of the callees in
// v, or else of the approved registrations that are not in v yet. It returns false if there is no policy to match.
func (m *Machine) policyInUse(v *registry.CalleeList, approved []pendingGrant, session wamp.ID) (registry.Policy, bool) {
	switch {
	case m.hasExistingCallee(v, session):
		return v.Invoke, true
	case len(approved) > 0:
		return approved[0].invoke, true
	}
	return registry.Single, false
}

// removePendingGrant stops tracking the approved registration k of the member to, because that member has announced the
// registration or never will.
func (m *Machine) removePendingGrant(to member.ID, k registry.RecordKey) {
	key := k.Procedure()
	rest := slices.DeleteFunc(m.pendingGrants[key], func(g pendingGrant) bool { return g.to == to && g.key == k })
	if len(rest) == 0 {
		delete(m.pendingGrants, key)
	} else {
		m.pendingGrants[key] = rest
	}
}

func (m *Machine) onGrantDeclined(p *Peer, g *grantDeclined) {
	m.removePendingGrant(p.ID, g.Key)
}

// dropRegisterRequestsFrom removes the queued registration requests of the lost router p, and the approvals that it has not used.
func (m *Machine) dropRegisterRequestsFrom(p *Peer) {
	m.queuedRegisterRequests = slices.DeleteFunc(m.queuedRegisterRequests, func(q queuedRegisterRequest) bool { return q.from == p })
	m.dropGrants(func(_ wamp.ID, g *pendingGrant) bool { return g.to == p.ID })
}

// dropGrants stops tracking the registrations that this router has approved and that satisfy the predicate. An approval is
// tracked until the callee's router announces the registration. dropGrants is used when no such announcement is outstanding
// any more: the callee's router is gone, its registrations were copied again after a broken link, or the procedure's
// ownership has changed.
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

// answerQueuedRequests retries all registration requests that waited for this router to become the owner of their procedures.
func (m *Machine) answerQueuedRequests() {
	m.retryQueuedRequests(func(registry.SlotID) bool { return true })
}

// refuseQueuedRequests rejects the queued registration requests for procedures that another router owns now, so that their senders
// ask that router.
func (m *Machine) refuseQueuedRequests() {
	m.retryQueuedRequests(func(s registry.SlotID) bool { return m.Table.Slots[s].Owner.Load() != m.Self })
}

// retryQueuedRequests retries each queued registration request if selected returns true for its procedure's hash slot, and keeps
// the others queued.
func (m *Machine) retryQueuedRequests(selected func(registry.SlotID) bool) {
	queued := m.queuedRegisterRequests
	m.queuedRegisterRequests = nil
	for _, q := range queued {
		if selected(registry.SlotOf(namehash.RegistrationID(q.request.Key.Realm, q.request.Key.Match, q.request.Key.URI))) {
			m.onRegisterRequest(q.from, q.request)
		} else {
			m.queuedRegisterRequests = append(m.queuedRegisterRequests, q)
		}
	}
}
