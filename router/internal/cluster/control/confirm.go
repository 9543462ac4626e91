package control

import (
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// pendingConfirmation is a client request, such as a REGISTER, whose answer waits until the other routers have acknowledged the
// resulting registry change.
type pendingConfirmation struct {
	version uint64
	since   time.Time
	done    func(error)
	// registrationKey is the key of the new registration if the request is a REGISTER, and otherwise nil. With
	// partitionPolicy Majority, a majority of the routers must acknowledge the registration, or it is removed and done gets
	// an error.
	registrationKey *registry.RecordKey
	// revoked is true if the registration was removed because it conflicts with another callee under the policy single.
	revoked bool
	// skipsUnreached is true if the request need not wait for routers to which no router has a link; see ConfirmAtReachable.
	skipsUnreached bool
}

// Confirm calls done when every live router has acknowledged all registry changes that this router has made so far. It waits
// at most one second for a router that acknowledges nothing, and five seconds for a router that is still acknowledging
// earlier changes.
func (m *Machine) Confirm(done func()) {
	m.queueConfirmation(pendingConfirmation{done: func(error) { done() }})
}

// ConfirmAtReachable is like Confirm, but does not wait for a router to which no router has a link, provided that another
// router has acknowledged the changes. A killed router is in that state until it is declared gone.
func (m *Machine) ConfirmAtReachable(done func()) {
	m.queueConfirmation(pendingConfirmation{done: func(error) { done() }, skipsUnreached: true})
}

// ConfirmRegistration calls done when the other routers have acknowledged the new registration k. done gets an error if,
// with partitionPolicy Majority, no majority does so within OwnerTimeout, or if k is revoked meanwhile in favor of another
// callee. In both cases the registration is removed, and all requests that wait for it fail.
func (m *Machine) ConfirmRegistration(k registry.RecordKey, done func(error)) {
	m.queueConfirmation(pendingConfirmation{done: done, registrationKey: &k})
}

// queueConfirmation queues the client request w until the other routers have acknowledged all registry changes that this router has made
// so far.
func (m *Machine) queueConfirmation(w pendingConfirmation) {
	w.version = m.Own.Version
	w.since = m.Now
	m.confirmations = append(m.confirmations, w)
	if m.Own.Flushed < w.version {
		m.Own.urgency = max(m.Own.urgency, sendAfterApprovals)
	}
}

// withdrawRegistration removes a registration that conflicts with another callee, if REGISTERED has not been sent yet. The
// session gets wamp.error.procedure_already_exists. It returns false if no request waits for the registration.
func (m *Machine) withdrawRegistration(k registry.RecordKey) bool {
	found := false
	for i := range m.confirmations {
		if w := &m.confirmations[i]; w.registrationKey != nil && *w.registrationKey == k {
			found, w.revoked = true, true
		}
	}
	if found {
		m.RemoveOwn(k)
	}
	return found
}

// answerConfirmations answers the client requests whose registry changes the other routers have acknowledged, or whose wait
// has timed out, oldest first.
func (m *Machine) answerConfirmations() {
	m.answerDespiteUnreachedRouters()
	if len(m.confirmations) == 0 {
		return
	}
	ackedByAll, timeout := m.Own.Version, AckTimeout
	for _, p := range m.Peers {
		if p.Live() {
			ackedByAll = min(ackedByAll, p.ackedVersion)
			if p.Linked && p.ackedVersion < m.Own.Version && m.Now.Sub(p.lastAck) < AckTimeout {
				timeout = busyAckTimeout
			}
		}
	}
	if m.confirmations[0].version <= ackedByAll && m.awaitsMissingLinks() {
		ackedByAll = 0 // also wait for the live members that are not linked yet
	}
	n, kept := 0, m.confirmations[:0:0]
	for ; n < len(m.confirmations); n++ {
		w := &m.confirmations[n]
		if w.version > ackedByAll && m.Now.Sub(w.since) < timeout {
			break // w's change is not acknowledged by all routers, so neither are later changes
		}
		if !m.answerConfirmation(w, ackedByAll, timeout) {
			kept = append(kept, *w) // w waits for a majority, which later requests may not need
		}
	}
	if m.confirmations = m.confirmations[n:]; len(kept) > 0 {
		m.confirmations = append(kept, m.confirmations...)
	}
}

// answerDespiteUnreachedRouters answers the requests of ConfirmAtReachable that wait only for routers to which no router has a
// link.
func (m *Machine) answerDespiteUnreachedRouters() {
	if len(m.confirmations) == 0 {
		return
	}
	ackedByReached := m.Own.Version
	var reached, unreached bool
	for _, p := range m.Peers {
		switch {
		case !p.Live():
		case p.Linked || m.ReachedByOthers(p):
			reached = true
			ackedByReached = min(ackedByReached, p.ackedVersion)
		default:
			unreached = true
		}
	}
	if !reached || !unreached {
		return
	}
	m.confirmations = slices.DeleteFunc(m.confirmations, func(w pendingConfirmation) bool {
		confirmed := w.skipsUnreached && w.version <= ackedByReached
		if confirmed {
			m.Out.Callbacks = append(m.Out.Callbacks, func() { w.done(nil) })
		}
		return confirmed
	})
}

// answerConfirmation answers the client request w if enough routers have acknowledged its registry change, or if it has
// failed or timed out. It reports whether it did. ackedByAll is the latest registry version that all routers have
// acknowledged.
func (m *Machine) answerConfirmation(w *pendingConfirmation, ackedByAll uint64, timeout time.Duration) bool {
	done, waited := w.done, m.Now.Sub(w.since)
	answer := func(err error) bool {
		m.Out.Callbacks = append(m.Out.Callbacks, func() { done(err) })
		return true
	}
	if k := w.registrationKey; k != nil {
		_, listed := m.OwnRecord(*k)
		switch {
		case w.revoked:
			return answer(alreadyExists(k.URI))
		case !listed && m.Table.Quorum.Load() != 0: // the registration was removed meanwhile
			return answer(m.noMajorityError(*k))
		case listed && waited < OwnerTimeout && m.losesConflict(*k):
			return false // the registration conflicts with another, and will soon be revoked
		}
	}
	switch {
	case w.version > ackedByAll && waited < timeout:
		return false
	case w.registrationKey == nil || m.majorityAcked(w.version):
		return answer(nil)
	case waited < OwnerTimeout && !m.Table.InMinority.Load():
		return false
	}
	m.RemoveOwn(*w.registrationKey)
	return answer(m.noMajorityError(*w.registrationKey))
}

func (m *Machine) noMajorityError(k registry.RecordKey) error {
	return m.Table.MinorityError(fmt.Sprintf("%q cannot be registered", k.URI))
}

// majorityAcked reports whether more than half of the routers have acknowledged this router's registry changes up to
// version. With partitionPolicy AllSides it is always true.
func (m *Machine) majorityAcked(version uint64) bool {
	return m.hasMajority(func(p *Peer) bool { return p.Linked && p.ackedVersion >= version })
}
