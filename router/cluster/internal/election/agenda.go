package election

import (
	"container/heap"
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/election/tenure"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The election is level-triggered: an input only marks candidates as due, and Run derives what each of them has to do
// from the present state. So the order of inputs within a step does not matter.
//
// What a step leaves over is the backlog. Lease renewals, and the heartbeats that an owner needs, wait behind the changes
// that it causes. So new inputs go first, and the backlog is worked off at ticks, as fast as the other routers follow.

const (
	// maxDerivations bounds the work of one step, and minDerivations that of a step which yields to other work.
	maxDerivations = 512
	minDerivations = 16
	// maxConfirmationAge is the age of a router's last confirmed heartbeat from which on the backlog yields to it.
	maxConfirmationAge = registry.LeaseDuration * 3 / 8
	// maxStandbys is how many standbys of an election are derived before other elections have their turn.
	maxStandbys = 32
	// maxPolls bounds the candidates that one Tick polls. Many that wait at the same time take turns, so that polling does
	// not keep the router from the work that they wait for.
	maxPolls = 64
	// maxSleep bounds the timer of a candidate. Timers stay until they are due, and a long one is set again after each shorter
	// one, such as that of a lease request. The derivation after an early wake sets the next timer.
	maxSleep = 5 * time.Second
)

// agenda has the work that is due.
type agenda struct {
	// queue and backlog together have the elections whose field queued is set, each once. queue is empty after a Run.
	queue, backlog []Key
	// ticked reports that the present step is a tick.
	ticked bool
	// derived counts the derivations of the Runs since SetTime. They share one allowance.
	derived int
	// moving has the records of a regrouping. They are derived in the step in which it ends its tenure, so that no other
	// router sees the procedures without a tenure.
	moving []seatKey
	timers timers
	// polls has the candidates that wait for a condition which no input announces.
	polls timers
}

// pending is the part of the agenda that is kept with each election.
type pending struct {
	queued bool
	// awaited reports that the host wants to know when the election is no longer queued.
	awaited bool
	// due has the sessions to derive, and allDue stands for all of this router. Candidates that have a tenure or are
	// next in line are derived without a mark. So a change costs the same however many standbys there are.
	due    map[wamp.ID]struct{}
	allDue bool
}

func (p *pending) markDue(session wamp.ID) { add(&p.due, session) }

// timer wakes a candidate, or the election if session is 0. Timers are never canceled, because waking without a cause is harmless.
type timer struct {
	at      time.Time
	key     Key
	session wamp.ID
}

// timers is a heap with the earliest timer first.
type timers []timer

func (t timers) Len() int           { return len(t) }
func (t timers) Less(i, j int) bool { return t[i].at.Before(t[j].at) }
func (t timers) Swap(i, j int)      { t[i], t[j] = t[j], t[i] }
func (t *timers) Push(x any)        { *t = append(*t, x.(timer)) }

func (t *timers) Pop() any {
	last := (*t)[len(*t)-1]
	*t = (*t)[:len(*t)-1]
	return last
}

func (m *Machine) setTimer(at time.Time, key Key, session wamp.ID) {
	heap.Push(&m.agenda.timers, timer{at: at, key: key, session: session})
}

// wakeAt derives a candidate again at the first tick from a time on, or earlier.
func (m *Machine) wakeAt(c *candidate, at time.Time) {
	m.wakeSeatAt(c.seat, seatKey{c.key, c.entry.Session}, at)
}

func (m *Machine) wakeSeatAt(s *seat, key seatKey, at time.Time) {
	if at.Sub(m.now) > maxSleep {
		at = m.now.Add(maxSleep)
	}
	if s.wakesAt.IsZero() || at.Before(s.wakesAt) {
		s.wakesAt = at
		m.setTimer(at, key.election, key.session)
	}
}

// poll derives a candidate again at the next tick, or when it has its turn.
func (m *Machine) poll(c *candidate) { m.pollAfter(c, 0) }

// pollAfter is poll after a pause. Any other derivation of the candidate cancels it.
func (m *Machine) pollAfter(c *candidate, pause time.Duration) {
	at := m.now.Add(pause)
	if c.pollsAt.IsZero() || at.Before(c.pollsAt) {
		c.pollsAt = at
		heap.Push(&m.agenda.polls, timer{at: at, key: c.key, session: c.entry.Session})
	}
}

// runPolls marks the candidates whose turn it is.
func (m *Machine) runPolls() {
	polled := 0
	for polled < maxPolls && len(m.agenda.polls) > 0 && !m.now.Before(m.agenda.polls[0].at) {
		t := heap.Pop(&m.agenda.polls).(timer)
		el := m.elections[t.key]
		if el != nil && el.seats[t.session] != nil && el.seats[t.session].pollsAt.Equal(t.at) {
			el.seats[t.session].pollsAt = noTime
			m.wakeSession(t.key, t.session)
			polled++
		}
	}
}

func (m *Machine) enqueue(el *election) {
	if !el.queued {
		el.queued = true
		m.agenda.queue = append(m.agenda.queue, el.key)
	}
}

// Wake derives the holder of an election again.
func (m *Machine) Wake(key Key) {
	el := m.elections[key]
	if el != nil {
		m.enqueue(el)
	}
}

func (m *Machine) wakeSession(key Key, session wamp.ID) {
	el := m.election(key)
	el.markDue(session)
	m.enqueue(el)
}

func (m *Machine) wakeAll() {
	for _, key := range sortedKeys(m.elections) {
		el := m.elections[key]
		el.allDue = true
		m.scheduleComparison(el)
		m.enqueue(el)
	}
}

// Pending reports whether an election has work left for a later Run.
func (m *Machine) Pending(key Key) bool {
	el := m.elections[key]
	return el != nil && el.queued
}

// Await is Pending. If there is work left, it also has the election listed in Out.Settled when that work is done.
func (m *Machine) Await(key Key) (pending bool) {
	el := m.elections[key]
	if el == nil || !el.queued {
		return false
	}
	el.awaited = true
	return true
}

// Tick handles the passing of time. It must be called every few tens of milliseconds, before Run.
func (m *Machine) Tick() {
	m.agenda.ticked = true
	m.advanceRunOuts()
	m.runPolls()
	var holders []timer // they are derived afterwards, since they may set a timer that is due at once
	for len(m.agenda.timers) > 0 && !m.now.Before(m.agenda.timers[0].at) {
		t := heap.Pop(&m.agenda.timers).(timer)
		el := m.elections[t.key]
		switch {
		case t.session == 0:
			m.ledger.Expire(t.key)
			if el != nil && el.compareAt.Equal(t.at) {
				m.enqueue(el)
			}
		case el != nil && el.seats[t.session] != nil && el.seats[t.session].wakesAt.Equal(t.at):
			s := el.seats[t.session]
			s.wakesAt = noTime
			if len(s.requests) > 0 && m.goesFirst(t.key, t.session, s) {
				holders = append(holders, t)
			} else {
				m.wakeSession(t.key, t.session)
			}
		}
	}
	for _, t := range holders {
		m.deriveHolder(t.key, t.session)
	}
}

// Run derives the candidates that are due, as far as one step may take.
func (m *Machine) Run() {
	m.deriveMoving()
	m.advanceSwitchovers()
	before := m.Derivations
	limit := before + m.allowance() - m.agenda.derived
	m.admitOldest()
	m.runQueue(limit)
	m.endSwitchovers()
	m.runQueue(limit)
	m.agenda.derived += m.Derivations - before
	m.cache = cache{}
	m.agenda.backlog = append(m.agenda.backlog, m.agenda.queue...)
	m.agenda.queue = m.agenda.queue[:0]
	m.agenda.ticked = false
}

// admitOldest puts the oldest election of the backlog first at a tick, so that new inputs cannot starve the backlog.
func (m *Machine) admitOldest() {
	a := &m.agenda
	if a.ticked && len(a.backlog) > 0 {
		a.queue = slices.Insert(a.queue, 0, a.backlog[0])
		a.backlog = a.backlog[1:]
	}
}

// allowance returns how many candidates a step may derive.
func (m *Machine) allowance() int {
	isLate := func(peer *registry.Member) bool {
		return peer.Up.Load() && peer.LastConfirmed.Load() < registry.MonotonicNanos(m.now)-int64(maxConfirmationAge)
	}
	if len(m.agenda.backlog) == 0 || (m.agenda.ticked && !slices.ContainsFunc(m.host.Peers(), isLate)) {
		return maxDerivations
	}
	return minDerivations
}

// next removes the election whose turn it is. It reports false if there is none.
func (a *agenda) next() (key Key, ok bool) {
	from := &a.queue
	if len(a.queue) == 0 && a.ticked {
		from = &a.backlog
	}
	if len(*from) == 0 {
		return Key{}, false
	}
	key = (*from)[0]
	*from = (*from)[1:]
	return key, true
}

func (m *Machine) runQueue(limit int) {
	for m.Derivations < limit {
		key, ok := m.agenda.next()
		if !ok {
			return
		}
		el := m.elections[key]
		el.queued = false
		m.reconcile(el)
		m.deriveMoving()
		if el.awaited && !el.queued {
			el.awaited = false
			m.Out.Settled = append(m.Out.Settled, key)
		}
	}
}

func (m *Machine) deriveMoving() {
	for len(m.agenda.moving) > 0 {
		record := m.agenda.moving[0]
		m.agenda.moving = m.agenda.moving[1:]
		m.deriveSession(record.election, record.session)
		m.Wake(record.election)
	}
}

// nextOf returns list.Next, without a search for each standby.
func (m *Machine) nextOf(list *registry.CalleeList) *registry.Entry {
	if m.cache.nextIn != list {
		m.cache.next = list.Next()
		m.cache.nextIn = list
	}
	return m.cache.next
}

// reconcile derives the due candidates of an election once.
func (m *Machine) reconcile(el *election) {
	list := m.list(el.key)
	m.compare(el, list)
	if el.allDue {
		el.allDue = false
		for i := range list.Entries {
			if list.Entries[i].Member == m.self {
				el.markDue(list.Entries[i].Session)
			}
		}
	}
	sessions := slices.Sorted(maps.Keys(el.tenured))
	next := m.nextInLine(el.key, list)
	if next != nil && next.Member == m.self && !slices.Contains(sessions, next.Session) {
		sessions = append(sessions, next.Session)
	}
	for _, session := range sessions {
		delete(el.due, session)
	}
	standbys := slices.Sorted(maps.Keys(el.due))
	if len(standbys) > maxStandbys {
		standbys = standbys[:maxStandbys]
		m.enqueue(el)
	}
	for _, session := range append(sessions, standbys...) {
		delete(el.due, session)
		m.deriveSession(el.key, session)
	}
	if len(el.due) == 0 {
		el.due = nil // clearing a map takes as long as it was ever large
	}
	if !el.queued && len(el.seats) == 0 && !m.needsState(el.key) {
		delete(m.elections, el.key)
		m.ledger.Forget(el.key)
	}
}

// nextInLine returns the candidate that has to act because a list has no holder, or nil.
func (m *Machine) nextInLine(key Key, list *registry.CalleeList) *registry.Entry {
	_, follows := list.Follows()
	switch {
	case follows, list.Open(), len(list.Entries) == 0:
		return nil
	case !list.Held && m.declaresElection(key):
		return list.Active()
	case !list.Held, list.Holder() != nil:
		return nil
	}
	return m.nextOf(list)
}

// needsState reports whether the terms and places of an election have to be remembered.
func (m *Machine) needsState(key Key) bool {
	list := m.list(key)
	if _, s := m.declaredIn(key); s != nil && len(list.Entries) == 0 {
		return false // a pattern selects any number of procedures in the course of time
	}
	_, follows := list.Follows()
	return (list.Held && !follows) || (m.failoverOf(key) != nil && m.ServiceFor(key) == "")
}

func compareKeys(a, b Key) int { return tenure.CompareKeys(a, b) }

// sortedKeys returns the keys of a map in a fixed order, so that simulations are reproducible.
func sortedKeys[V any](byKey map[Key]V) []Key {
	return slices.SortedFunc(maps.Keys(byKey), compareKeys)
}
