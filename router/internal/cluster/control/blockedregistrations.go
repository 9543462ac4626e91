package control

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxBlockedRegistrations limits the registration requests that are set aside while they wait for an older session that
// may be dead. These do not count in Machine.Pending, so they hold up no other requests. A limit is needed
// because each tick visits all requests.
const maxBlockedRegistrations = 16 << 10

// blockedRegistrations holds the registration requests that wait for the verdict on an older session that holds their
// procedure (oldersessions.go, hostprobes.go).
// They cause no work for any router, so they do not count against the limit of pending requests. A session's requests that
// wait for the same older session form a queue, of which only the first is checked.
type blockedRegistrations struct {
	queues []*blockedQueue // in creation order, so that simulations are reproducible
	byKey  map[blockedQueueKey]*blockedQueue
	// requests is the number of registration requests in the queues, plus the later REGISTERs that wait for them.
	requests int
}

type blockedQueueKey struct{ session, olderSession wamp.ID }

type blockedQueue struct {
	key           blockedQueueKey
	registrations []*pendingRegistration // includes ended requests, whose awaitsOlderSession is false
}

func (r *blockedRegistrations) add(a *pendingRegistration, olderSession wamp.ID) {
	key := blockedQueueKey{a.key.Session, olderSession}
	if r.byKey == nil {
		r.byKey = map[blockedQueueKey]*blockedQueue{}
	}
	q := r.byKey[key]
	if q == nil {
		q = &blockedQueue{key: key}
		r.byKey[key] = q
		r.queues = append(r.queues, q)
	}
	q.registrations = append(q.registrations, a)
	a.awaitsOlderSession = true
	r.requests += 1 + len(a.dependents)
	a.callee.NoteRegisterBlocked(a.key.Match, a.key.URI)
	for _, dependent := range a.dependents {
		a.callee.NoteRegisterBlocked(dependent.key.Match, dependent.key.URI)
	}
}

// release marks the registration request a as no longer waiting for an older session, and subtracts it from r.requests.
func (r *blockedRegistrations) release(a *pendingRegistration) {
	if a.awaitsOlderSession {
		a.awaitsOlderSession = false
		r.requests -= 1 + len(a.dependents)
	}
}

// retryBlockedRegistrations requeues the registration requests that no longer have to wait for an older session. It
// handles a limited number in each call.
func (m *Machine) retryBlockedRegistrations() {
	room := m.MaxStepSize
	for _, q := range m.blockedRegistrations.queues {
		for len(q.registrations) > 0 {
			a := q.registrations[0]
			waits := a.awaitsOlderSession && !a.sessionClosed && m.Failover.awaitedSession(a) != 0
			if waits || room == 0 {
				break
			}
			q.registrations = q.registrations[1:]
			room--
			m.blockedRegistrations.release(a)
			a.deadline = m.Now.Add(OwnerTimeout)
			m.queueRegisterRequest(a, time.Time{}) // sendDueRegisterRequests skips a request that has ended
		}
		if len(q.registrations) == 0 {
			delete(m.blockedRegistrations.byKey, q.key)
		}
	}
	m.blockedRegistrations.queues = slices.DeleteFunc(m.blockedRegistrations.queues, func(q *blockedQueue) bool { return len(q.registrations) == 0 })
}
