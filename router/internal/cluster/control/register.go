package control

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// pendingRegistration is a local session's REGISTER that waits for approval by the router that owns the procedure.
type pendingRegistration struct {
	number     uint64
	key        registry.RecordKey
	slot       *registry.Slot
	invoke     registry.Policy
	flags      registry.RegistrationFlags
	callee     Callee
	done       func(wamp.ID, error)
	dependents []dependentRequest // the session's later REGISTERs that wait for this one
	askedAt    time.Time
	deadline   time.Time
	// notBefore is the earliest time at which the request may be sent or resent.
	notBefore time.Time
	sentTo    *registry.Member // the router that was asked to approve it; nil if unsent
	queued    bool             // true while the request waits in the send queue
	// awaitsOlderSession is true while the request waits for a session that holds the procedure to answer or to end.
	awaitsOlderSession bool
	// sessionClosed is true if the session has closed, so that the registration must not be made even if it is approved.
	sessionClosed bool
	// refusal is why the request failed. The session's later REGISTERs that waited for it read this.
	refusal *registry.Error
}

// dependentRequest is a REGISTER that waits until an earlier registration request of the same session is approved or
// refused.
type dependentRequest struct {
	key    registry.RecordKey
	done   func(wamp.ID, error)
	resume func()
}

// Register asks the router that owns the procedure to approve a callee, and then adds the registration to the replicated
// registry. done is called with the registration ID when the other routers have acknowledged the registration, or with an
// error.
func (m *Machine) Register(k registry.RecordKey, invoke registry.Policy, flags registry.RegistrationFlags, c Callee, done func(wamp.ID, error)) {
	if m.failIfSessionEnding(c, done) {
		return
	}
	r := &displacingRegistration{key: k, invoke: invoke, flags: flags, callee: c, done: done, deadline: m.Now.Add(OwnerTimeout)}
	if !m.Failover.displaceDrainedCallees(r) {
		m.requestRegistration(k, invoke, flags, c, done)
	}
}

// requestRegistration handles a REGISTER that does not wait for a drained callee.
func (m *Machine) requestRegistration(k registry.RecordKey, invoke registry.Policy, flags registry.RegistrationFlags, c Callee, done func(wamp.ID, error)) {
	if m.failIfSessionEnding(c, done) {
		return
	}
	service, single := m.Failover.singleServiceOf(k, invoke)
	if single {
		m.Failover.reportRegisterConflict(service, k)
	}
	if single && !m.Failover.isCandidate(service, k.Session) {
		m.Failover.registerInSingleService(&serviceRegistration{
			key: k, service: service, invoke: invoke, flags: flags, callee: c, done: done, deadline: m.Now.Add(OwnerTimeout),
		})
		return
	}
	m.registerProcedure(k, invoke, flags, c, done)
}

// failIfSessionEnding fails a REGISTER whose session is about to end, and reports whether it did. The registration could
// otherwise block the client's next session from registering.
func (m *Machine) failIfSessionEnding(c Callee, done func(wamp.ID, error)) bool {
	if !c.Quiescing() {
		return false
	}
	m.Out.Callbacks = append(m.Out.Callbacks, func() { done(0, ErrQuiescing) })
	return true
}

// registerProcedure requests approval for the registration k, or answers a repeated REGISTER of the same session. Unlike
// Register, it does not check that a service with the policy single has only one instance.
func (m *Machine) registerProcedure(k registry.RecordKey, invoke registry.Policy, flags registry.RegistrationFlags, c Callee, done func(wamp.ID, error)) {
	id := m.Table.IDOf(k.Procedure())
	if m.hasLeft(k) && m.registerAgain(k, invoke, flags, done) {
		return
	}
	if e, ok := m.OwnRecord(k); ok {
		if refused := m.checkRepeatedRegister(&e, invoke); refused != nil {
			m.Confirm(func() { done(0, refused) }) // refuse a repeated REGISTER only after the first one is answered
		} else {
			m.ConfirmRegistration(k, registrationAnswer(id, done))
		}
		return
	}
	if a := m.pendingRegistrationsByKey[k]; a != nil {
		m.addDependent(a, k, done, func() { m.Register(k, invoke, flags, c, done) })
		return
	}
	m.flushDelayedRecords() // send the session's record first: the router that approves the REGISTER must know it
	m.lastRequestNumber++
	a := &pendingRegistration{
		number: m.lastRequestNumber, key: k, slot: &m.Table.Slots[registry.SlotOf(id)], invoke: invoke, flags: flags, callee: c,
		done: done, askedAt: m.Now, deadline: m.Now.Add(OwnerTimeout),
	}
	m.pendingRegistrations[a.number], m.pendingRegistrationsByKey[k] = a, a
	m.queueRegisterRequest(a, time.Time{})
}

// checkRepeatedRegister checks a repeated REGISTER of a session that already has the registration e. It applies the same rules
// as for another session, and returns nil if the request is allowed. The session keeps its single entry.
func (m *Machine) checkRepeatedRegister(e *registry.Record, invoke registry.Policy) *registry.Error {
	existing := e.Invoke
	if p, ok := m.Table.Find(e.Key.Procedure()); ok && e.Flags&registry.InvokeAsDeclared != 0 {
		existing = p.Callees().Invoke
	}
	if d := m.Table.Declaration(e.Key.Procedure()); d != nil && d.Override {
		invoke = existing
	}
	switch {
	case invoke != existing:
		return policyMismatch(e.Key.URI, existing, invoke)
	case invoke == registry.Single:
		return alreadyExists(e.Key.URI)
	}
	return nil
}

// removePendingRegistration removes a registration request that was answered or abandoned.
func (m *Machine) removePendingRegistration(a *pendingRegistration) {
	if m.batch.has(a) && m.pendingRegistrations[a.number] == a {
		m.batch.unansweredRequests--
	}
	m.blockedRegistrations.release(a)
	delete(m.pendingRegistrations, a.number)
	if m.pendingRegistrationsByKey[a.key] == a {
		delete(m.pendingRegistrationsByKey, a.key)
	}
}

// queueRegisterRequest queues a registration request for the router that owns its procedure. The parameter after is the earliest time at
// which it may be sent.
func (m *Machine) queueRegisterRequest(a *pendingRegistration, after time.Time) {
	a.sentTo, a.notBefore = nil, after
	if after.Before(m.retryAt) {
		m.retryAt = after
	}
	if !a.queued {
		a.queued = true
		m.unsentRegisterRequests = append(m.unsentRegisterRequests, a)
	}
}

// Unregister removes a registration of a session here. It reports false if there is none.
func (m *Machine) Unregister(k registry.RecordKey, done func()) bool {
	defer m.EndStep()
	if _, ok := m.OwnRecord(k); !ok || m.hasLeft(k) {
		return false
	}
	m.endLocalRecord(k, false)
	m.Confirm(done)
	return true
}

// CloseSession removes a session with its registrations, subscriptions and testaments. It reports whether it must be called
// again to remove the rest.
func (m *Machine) CloseSession(session wamp.ID) (more bool) {
	return m.removeSessionRecords(session, true, false)
}

// UnregisterAll removes all registrations of a local session, but keeps its subscriptions and testaments. It reports whether
// it must be called again to remove the rest.
func (m *Machine) UnregisterAll(session wamp.ID) (more bool) {
	return m.removeSessionRecords(session, false, false)
}

func (m *Machine) removeSessionRecords(session wamp.ID, all, away bool) (more bool) {
	m.Failover.resign(session, away)
	keys, more := m.ownKeys(session, all)
	for _, k := range keys {
		m.endLocalRecord(k, away)
	}
	if more {
		m.Failover.liveness.beingRemoved[session] = true
		m.EndStep()
		return true
	}
	delete(m.Failover.liveness.beingRemoved, session)
	if info, ok := m.Table.Sessions.Get(session); ok && all {
		m.RemoveOwn(registry.RecordKey{Kind: registry.SessionRecord, Realm: info.Realm, Session: session})
	}
	m.Failover.dropDeferredRegistrations(session)
	m.Failover.dropDisplacements(session)
	m.abandonRegisterRequests(session)
	m.EndStep()
	return false
}

// selectRegisterRequests returns the pending registration requests that satisfy the predicate, oldest first. The fixed order
// makes simulations reproducible.
func (m *Machine) selectRegisterRequests(which func(*pendingRegistration) bool) []*pendingRegistration {
	var selected []*pendingRegistration
	for _, a := range m.pendingRegistrations {
		if which(a) {
			selected = append(selected, a)
		}
	}
	slices.SortFunc(selected, func(a, b *pendingRegistration) int { return cmp.Compare(a.number, b.number) })
	return selected
}

// abandonRegisterRequests marks the pending registration requests of a closed session, oldest first, so that the
// registrations are not made even if they are approved.
func (m *Machine) abandonRegisterRequests(session wamp.ID) {
	isOpen := func(a *pendingRegistration) bool { return a.key.Session == session && !a.sessionClosed }
	for _, a := range m.selectRegisterRequests(isOpen) {
		a.sessionClosed = true
		m.failIfSessionEnding(a.callee, a.done)
		for _, f := range m.takeDependents(a) {
			m.failIfSessionEnding(a.callee, f.done)
		}
	}
}

// sendDueRegisterRequests sends the queued registration requests that are due. It resends requests whose receiver is no longer the
// procedure's owner.
func (m *Machine) sendDueRegisterRequests() {
	if m.ownersChanged {
		m.ownersChanged = false
		m.requeueRegisterRequests(func(a *pendingRegistration) bool { return a.sentTo != a.slot.Owner.Load() })
	}
	if m.Now.Before(m.retryAt) {
		return // no REGISTER is due yet, so do not scan the queue, which may hold thousands
	}
	unsent := m.unsentRegisterRequests
	m.unsentRegisterRequests, m.retryAt = nil, m.Now.Add(OwnerTimeout)
	for _, a := range unsent {
		a.queued = false
		switch {
		case m.pendingRegistrations[a.number] != a || a.sentTo != nil: // the request was answered or sent after it was queued
		case m.Now.Before(a.notBefore):
			m.queueRegisterRequest(a, a.notBefore)
		case !m.sendRegisterRequest(a):
			m.queueRegisterRequest(a, m.Now.Add(noOwnerRetryDelay))
		}
	}
}

// expireRegisterRequests fails the registration requests that have timed out, or all of them if this router is cut off from the majority
// of routers.
func (m *Machine) expireRegisterRequests() {
	inMinority := m.Table.InMinority.Load()
	mustFail := func(a *pendingRegistration) bool {
		return inMinority || (!a.awaitsOlderSession && !m.Now.Before(a.deadline) && !m.Now.Before(a.deadline.Add(m.extraApprovalTimeout(a))))
	}
	for _, a := range m.selectRegisterRequests(mustFail) {
		switch {
		case m.pendingRegistrations[a.number] != a: // the failure of an older request has ended this one
		case inMinority:
			m.removePendingRegistration(a)
			m.failRegisterRequest(a, m.Table.MinorityError(fmt.Sprintf("%q cannot be registered", a.key.URI)))
		default:
			m.removePendingRegistration(a)
			m.failRegisterRequest(a, &registry.Error{URI: wamp.ErrUnavailable, Undecided: true, Message: fmt.Sprintf(
				"no router could decide on the registration of %q within %v: the cluster is electing an owner; try again", a.key.URI, OwnerTimeout)})
		}
	}
}

// extraApprovalTimeout returns how much longer than OwnerTimeout a registration request may wait for approval. The approving router
// gets more time while it is connected, since it is then only busy.
func (m *Machine) extraApprovalTimeout(a *pendingRegistration) time.Duration {
	if owner := a.slot.Owner.Load(); owner != nil && (owner == m.Self || m.ownerPeer(owner) != nil) {
		return busyOwnerTimeout - OwnerTimeout
	}
	return 0
}

// sendRegisterRequest sends a registration request to the router that owns its procedure, or holds it back while a session that holds
// the procedure is being probed. It returns false if no owner is reachable.
func (m *Machine) sendRegisterRequest(a *pendingRegistration) bool {
	if a.sessionClosed {
		m.removePendingRegistration(a)
		return true
	}
	if a.awaitsOlderSession {
		return true
	}
	if holder := m.Failover.awaitedSession(a); holder != 0 {
		m.blockedRegistrations.add(a, holder)
		return true
	}
	owner := a.slot.Owner.Load()
	msg := &registerRequest{RequestNumber: a.number, Key: a.key, Invoke: a.invoke}
	switch p := m.ownerPeer(owner); {
	case owner == m.Self:
		a.sentTo = owner
		m.onRegisterRequest(nil, msg)
	case p != nil:
		a.sentTo = owner
		m.Send(p, msg)
	default:
		return false
	}
	return true
}

// ownerPeer returns the Peer for the router owner. It returns nil if owner is nil or this router, or if its first message
// (Greet) has not arrived on the current link.
func (m *Machine) ownerPeer(owner *registry.Member) *Peer {
	if owner == nil || owner == m.Self {
		return nil
	}
	if p := m.Peer(owner.ID); p != nil && p.greeted {
		return p
	}
	return nil
}

// requeueRegisterRequests queues the registration requests that satisfy the predicate for resending, oldest first. It is
// used when their answers are lost, or would come from a router that no longer owns the procedure.
func (m *Machine) requeueRegisterRequests(which func(*pendingRegistration) bool) {
	for _, a := range m.selectRegisterRequests(which) {
		m.queueRegisterRequest(a, time.Time{})
	}
}

// failRegisterRequest fails a registration request with err, and resumes the requests that waited for it. A closed session gets no
// answer.
func (m *Machine) failRegisterRequest(a *pendingRegistration, err *registry.Error) {
	a.refusal = err
	if !a.sessionClosed {
		m.Out.Callbacks = append(m.Out.Callbacks, func() { a.done(0, err) })
	}
	m.resumeDependents(a)
}

// addDependent makes the REGISTER k wait for the earlier request a. resume is called when a is answered.
func (m *Machine) addDependent(a *pendingRegistration, k registry.RecordKey, done func(wamp.ID, error), resume func()) {
	a.dependents = append(a.dependents, dependentRequest{key: k, done: done, resume: resume})
	m.dependentRequestCount++
	if a.awaitsOlderSession {
		m.blockedRegistrations.requests++
		a.callee.NoteRegisterBlocked(k.Match, k.URI)
	}
}

// takeDependents removes and returns the REGISTERs that wait for the answer to a.
func (m *Machine) takeDependents(a *pendingRegistration) []dependentRequest {
	dependents := a.dependents
	a.dependents = nil
	m.dependentRequestCount -= len(dependents)
	if a.awaitsOlderSession {
		m.blockedRegistrations.requests -= len(dependents)
	}
	return dependents
}

// resumeDependents resumes the REGISTERs that waited for the answer to a.
func (m *Machine) resumeDependents(a *pendingRegistration) {
	for _, f := range m.takeDependents(a) {
		f.resume()
	}
}

// registrationAnswer returns a callback that passes its error to done or, if there is none, the registration ID id.
func registrationAnswer(id wamp.ID, done func(wamp.ID, error)) func(error) {
	return func(err error) {
		if err != nil {
			done(0, err)
			return
		}
		done(id, nil)
	}
}

// onGrant handles the approval or refusal of a registration request. If the procedure's ownership has changed since the
// approval, it repeats the request: the new owner does not know of this registration, and may have assigned the same sort
// key (stamp) to another callee.
func (m *Machine) onGrant(from *registry.Member, g *registrationGrant) {
	a := m.pendingRegistrations[g.RequestNumber]
	if a == nil || a.sentTo != from {
		if g.Stamp != 0 {
			m.declineGrant(from, g.Key) // the request was abandoned or already answered
		}
		return
	}
	switch {
	case g.NotOwner:
		m.queueRegisterRequest(a, m.Now.Add(AskRetry))
		return
	case g.Error != "":
		m.removePendingRegistration(a)
		m.failRegisterRequest(a, &registry.Error{URI: g.Error, Message: g.Text})
		return
	case a.slot.Promised.Load() != g.Epoch:
		m.queueRegisterRequest(a, time.Time{})
		return
	}
	m.removePendingRegistration(a)
	if a.sessionClosed {
		m.declineGrant(from, a.key)
		return
	}
	_, listed := m.OwnRecord(a.key)
	if listed && a.key.Procedure().IsService() { // an edit of the WampService has meanwhile made the session one of its instances
		m.declineGrant(from, a.key)
		m.resumeDependents(a)
		return
	}
	m.insertGranted(a, registry.Record{Key: a.key, Stamp: g.Stamp, Invoke: g.Invoke, Flags: a.flags, PublicID: g.publicID()})
	if from == m.Self {
		m.removePendingGrant(m.Self.ID, a.key)
	}
	if !a.key.Procedure().IsService() { // clients get REGISTERED only for procedures, not for the service
		m.ConfirmRegistration(a.key, registrationAnswer(m.Table.IDOf(a.key.Procedure()), a.done))
	}
	m.resumeDependents(a)
}

// declineGrant informs the router that has approved the registration k that the registration will not be made.
func (m *Machine) declineGrant(to *registry.Member, k registry.RecordKey) {
	if to == m.Self {
		m.removePendingGrant(m.Self.ID, k)
	} else if p := m.ownerPeer(to); p != nil {
		m.Send(p, &grantDeclined{Key: k})
	}
}

// cancelRegisterBackoff makes all queued registration requests due at once.
func (m *Machine) cancelRegisterBackoff() {
	for _, a := range m.unsentRegisterRequests {
		a.notBefore = time.Time{}
	}
	m.retryAt = time.Time{}
}

// Pending returns the number of the sessions' requests that are not answered yet. It excludes up to maxBlockedRegistrations requests that
// only wait for the verdict on a session that holds their procedure.
func (m *Machine) Pending() int {
	waitForRivals := len(m.Failover.deferredRegistrations) + len(m.Failover.displacements.waiting)
	return len(m.pendingRegistrations) + m.dependentRequestCount + len(m.confirmations) + waitForRivals - min(m.blockedRegistrations.requests, maxBlockedRegistrations)
}
