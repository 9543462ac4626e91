package control

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxParked is how many registration requests may wait for an unresponsive older session of their instance without counting
// in Machine.Pending, where they would hold up other requests. It is limited because each tick visits all requests.
const maxParked = 16 << 10

// blockedRegistrations holds the registration requests that wait for an unresponsive older session of the same instance.
// They cause no work for any router, so they do not count against the limit of pending requests. A session's requests that
// wait for the same older session form a queue, of which only the first is checked.
type parkedAsks struct {
	queues []*parkedQueue // in creation order, so that simulations are reproducible
	byKey  map[parkedKey]*parkedQueue
	// requests is the number of registration requests in the queues, plus the later REGISTERs that wait for them.
	requests int
}

type parkedKey struct{ session, namesake wamp.ID }

type parkedQueue struct {
	key  parkedKey
	asks []*pendingAsk // includes ended requests, whose awaitsOlderSession is false
}

func (p *parkedAsks) add(a *pendingAsk, namesake wamp.ID) {
	key := parkedKey{a.key.Session, namesake}
	if p.byKey == nil {
		p.byKey = map[parkedKey]*parkedQueue{}
	}
	q := p.byKey[key]
	if q == nil {
		q = &parkedQueue{key: key}
		p.byKey[key] = q
		p.queues = append(p.queues, q)
	}
	q.asks = append(q.asks, a)
	a.parked = true
	p.requests += 1 + len(a.dependents)
}

// release marks the registration request a as no longer waiting for an older session, and subtracts it from p.requests.
func (p *parkedAsks) release(a *pendingAsk) {
	if a.parked {
		a.parked = false
		p.requests -= 1 + len(a.dependents)
	}
}

// retryParked requeues the registration requests that no longer have to wait for an older session of their instance. It
// handles a limited number in each call.
func (m *Machine) retryParked() {
	room := m.MaxStepSize
	for _, q := range m.parked.queues {
		for len(q.asks) > 0 {
			a := q.asks[0]
			waits := a.parked && !a.closed && m.awaitedNamesake(a) != 0
			if waits || room == 0 {
				break
			}
			q.asks = q.asks[1:]
			room--
			m.parked.release(a)
			m.queueAsk(a, time.Time{}) // sendDueAsks skips a request that has ended
		}
		if len(q.asks) == 0 {
			delete(m.parked.byKey, q.key)
		}
	}
	m.parked.queues = slices.DeleteFunc(m.parked.queues, func(q *parkedQueue) bool { return len(q.asks) == 0 })
}
