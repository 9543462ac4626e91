package control

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxParked is how many requests may wait for namesakes without taking room from others. Each tick visits all asks.
const maxParked = 16 << 10

// parkedAsks has the asks that wait for a silent namesake. They are no work for any router, so they leave room for
// other requests. The asks of a session that wait for the same namesake form a queue, of which only the first is checked.
type parkedAsks struct {
	queues []*parkedQueue // in the order of their creation, so that simulations repeat
	byKey  map[parkedKey]*parkedQueue
	// requests is the number of asks with pendingAsk.parked, and of their followers.
	requests int
}

type parkedKey struct{ session, namesake wamp.ID }

type parkedQueue struct {
	key  parkedKey
	asks []*pendingAsk // those without pendingAsk.parked have ended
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
	p.requests += 1 + len(a.followers)
}

// release ends the wait of an ask, if it is parked.
func (p *parkedAsks) release(a *pendingAsk) {
	if a.parked {
		a.parked = false
		p.requests -= 1 + len(a.followers)
	}
}

// retryParked queues the parked asks that no longer have to wait, as many as fit into one step.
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
			m.queueAsk(a, time.Time{}) // sendDueAsks skips an ask that has ended
		}
		if len(q.asks) == 0 {
			delete(m.parked.byKey, q.key)
		}
	}
	m.parked.queues = slices.DeleteFunc(m.parked.queues, func(q *parkedQueue) bool { return len(q.asks) == 0 })
}
