package election

import (
	"container/heap"
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The election is level-triggered: an input only marks sessions for evaluation, and Run computes their next actions from the
// current state. So the order of inputs within a step, one pass of the router's control loop, does not matter.
//
// Work that does not fit into a step goes to a backlog. That work causes updates to the other routers, which delay lease
// renewals and heartbeats. So new inputs go first, and the backlog is processed at timer ticks, only as fast as the other
// routers keep up.

const (
	// maxEvaluations limits how many election candidates are evaluated in one pass of the router's control loop.
	// minEvaluations is the lower limit that applies while a backlog of evaluations is being throttled.
	maxEvaluations = 512
	minEvaluations = 16
	// maxConfirmationAge is how old a peer's last answered heartbeat may be before this router slows down its backlog of
	// election work, so that the peer can catch up.
	maxConfirmationAge = registry.LeaseDuration * 3 / 8
	// maxStandbysPerPass limits how many standbys of one election are evaluated before the next election is processed.
	maxStandbysPerPass = 32
	// maxPolls limits how many waiting election candidates one Tick checks again. The rest are checked at later ticks, so
	// that polling does not delay the work that they wait for.
	maxPolls = 64
	// maxSleep caps the duration of the timer that wakes an election candidate. Timers are never canceled, and a long timer
	// is set again whenever a shorter timer has fired, as for each lease request. Without the cap, long timers would pile
	// up. A candidate that wakes early sets its next timer.
	maxSleep = 5 * time.Second
)

// scheduler holds the work queues and timers of the election state machine.
type scheduler struct {
	// queue lists the elections to process in the next Run, and backlog the elections that earlier Runs did not get to. An
	// election whose field queued is set appears exactly once in the two lists.
	queue, backlog []Key
	// ticked is true if Tick was called since the last Run.
	ticked bool
	// evaluations counts the election candidates evaluated since the last SetTime, so that all calls of Run in between share
	// one work limit.
	evaluations int
	// evaluateFirst lists the local sessions that have just ended a term as active instance in order to be elected again,
	// possibly for another service. They are evaluated ahead of all other work, so that other routers never see their
	// procedures as free for a standby to take.
	evaluateFirst []candidateKey
	timers        timers
	// polls holds the timers of election candidates that must check a condition repeatedly, because no event signals its
	// change.
	polls timers
}

// pendingWork is the scheduling state of one election.
type pendingWork struct {
	queued bool
	// onlyContinues is true if the election is queued only because its last pass left standbys unevaluated. Nothing has changed
	// since, so the other sessions are skipped: an evaluation of the active instance visits all standbys.
	onlyContinues bool
	// notifyWhenDone is true if the router has asked to be notified, through Out.Processed, when the election has no queued
	// work left.
	notifyWhenDone bool
	// due holds the local sessions to evaluate when the election is processed next, and allDue is true if all must be
	// evaluated. Other standbys are skipped unless they are next to take over, so the cost of a change does not depend on
	// their number. Sessions that are not standbys are evaluated after every change.
	due    map[wamp.ID]struct{}
	allDue bool
}

func (p *pendingWork) markDue(session wamp.ID) { add(&p.due, session) }

// timer schedules the evaluation of a session in the election key, or of the election itself if session is 0. Timers are
// never canceled, because a needless evaluation is harmless.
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
	heap.Push(&m.scheduler.timers, timer{at: at, key: key, session: session})
}

// wakeAt schedules c to be evaluated again, at the latest at the first tick at or after the given time.
func (m *Machine) wakeAt(c *candidate, at time.Time) {
	m.wakeCandidateAt(c.candidateState, candidateKey{c.key, c.entry.Session}, at)
}

func (m *Machine) wakeCandidateAt(s *candidateState, key candidateKey, at time.Time) {
	if at.Sub(m.now) > maxSleep {
		at = m.now.Add(maxSleep)
	}
	if s.wakesAt.IsZero() || at.Before(s.wakesAt) {
		s.wakesAt = at
		m.setTimer(at, key.election, key.session)
	}
}

// poll schedules c to be evaluated again at the next tick, or later if more than maxPolls candidates are polling.
func (m *Machine) poll(c *candidate) { m.pollAfter(c, 0) }

// pollAfter schedules c to be evaluated again after pause. An earlier evaluation of c cancels the poll.
func (m *Machine) pollAfter(c *candidate, pause time.Duration) {
	at := m.now.Add(pause)
	if c.pollsAt.IsZero() || at.Before(c.pollsAt) {
		c.pollsAt = at
		heap.Push(&m.scheduler.polls, timer{at: at, key: c.key, session: c.entry.Session})
	}
}

// runPolls queues for evaluation up to maxPolls election candidates whose polling interval has elapsed.
func (m *Machine) runPolls() {
	polled := 0
	for polled < maxPolls && len(m.scheduler.polls) > 0 && !m.now.Before(m.scheduler.polls[0].at) {
		t := heap.Pop(&m.scheduler.polls).(timer)
		el := m.elections[t.key]
		if el != nil && el.candidates[t.session] != nil && el.candidates[t.session].pollsAt.Equal(t.at) {
			el.candidates[t.session].pollsAt = noTime
			m.wakeSession(t.key, t.session)
			polled++
		}
	}
}

func (m *Machine) enqueue(el *election) {
	el.onlyContinues = false
	if !el.queued {
		el.queued = true
		m.scheduler.queue = append(m.scheduler.queue, el.key)
	}
}

// Wake queues an election, so that Run evaluates its active instance again.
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

// NotifyWhenDone reports whether an election has queued work, and does not block. If so, the election is listed in
// Out.Processed when that work is done.
func (m *Machine) NotifyWhenDone(key Key) (pending bool) {
	if !m.Pending(key) {
		return false
	}
	m.elections[key].notifyWhenDone = true
	return true
}

// Tick fires the timers and polls that are due. It must be called every few tens of milliseconds, before Run.
func (m *Machine) Tick() {
	m.scheduler.ticked = true
	m.advanceLongCallWaits()
	m.runPolls()
	// Collect the timers of active instances, and evaluate those instances after the loop below. An evaluation may set a
	// timer that is due at once, which the loop would fire again.
	var holders []timer
	for len(m.scheduler.timers) > 0 && !m.now.Before(m.scheduler.timers[0].at) {
		t := heap.Pop(&m.scheduler.timers).(timer)
		el := m.elections[t.key]
		switch {
		case t.session == 0:
			m.ledger.Expire(t.key)
			if el != nil && el.compareAt.Equal(t.at) {
				m.enqueue(el)
			}
		case el != nil && el.candidates[t.session] != nil && el.candidates[t.session].wakesAt.Equal(t.at):
			s := el.candidates[t.session]
			s.wakesAt = noTime
			if len(s.requests) > 0 && m.hasLeasePriority(t.key, t.session, s) {
				holders = append(holders, t)
			} else {
				m.wakeSession(t.key, t.session)
			}
		}
	}
	for _, t := range holders {
		m.evaluateActiveNow(t.key, t.session)
	}
}

// MayRest reports whether no Tick has anything to do before the given time, unless an input arrives first.
func (m *Machine) MayRest(until time.Time) bool {
	s := &m.scheduler
	open := len(s.queue) + len(s.backlog) + len(s.evaluateFirst) + len(m.longCallWaits) + len(m.switchovers) + len(m.keepers.polled)
	isDue := func(t timers) bool { return len(t) > 0 && t[0].at.Before(until) }
	return open == 0 && !isDue(s.timers) && !isDue(s.polls)
}

// Run advances the elections that inputs or timers have queued, up to a limit on the number of candidates evaluated. The
// remaining elections go to a backlog for later calls.
func (m *Machine) Run() {
	m.evaluateUrgentCandidates()
	m.advanceSwitchovers()
	before := m.Evaluations
	limit := before + m.evaluationLimit() - m.scheduler.evaluations
	m.promoteOldestBacklog()
	m.runQueue(limit)
	m.endSwitchovers()
	m.runQueue(limit)
	m.notifyKeepers()
	m.runQueue(limit)
	m.scheduler.evaluations += m.Evaluations - before
	m.cache = cache{}
	m.scheduler.backlog = append(m.scheduler.backlog, m.scheduler.queue...)
	m.scheduler.queue = m.scheduler.queue[:0]
	m.scheduler.ticked = false
}

// promoteOldestBacklog moves the oldest election of the backlog to the front of the work queue, once per Tick, so that new inputs
// cannot starve the backlog.
func (m *Machine) promoteOldestBacklog() {
	a := &m.scheduler
	if a.ticked && len(a.backlog) > 0 {
		a.queue = slices.Insert(a.queue, 0, a.backlog[0])
		a.backlog = a.backlog[1:]
	}
}

// evaluationLimit returns how many election candidates may be evaluated in this pass of the router's control loop. While there is
// a backlog, the limit is low, except at a timer tick when all reachable peers have answered a recent heartbeat.
func (m *Machine) evaluationLimit() int {
	isLate := func(peer *registry.Member) bool {
		return peer.Up.Load() && peer.LastConfirmed.Load() < registry.MonotonicNanos(m.now)-int64(maxConfirmationAge)
	}
	if len(m.scheduler.backlog) == 0 || (m.scheduler.ticked && !slices.ContainsFunc(m.host.Peers(), isLate)) {
		return maxEvaluations
	}
	return minEvaluations
}

// next dequeues the next election to process, and reports whether there is one. Elections left over from earlier calls of
// Run (the backlog) are dequeued only after a timer tick.
func (s *scheduler) next() (key Key, ok bool) {
	from := &s.queue
	if len(s.queue) == 0 && s.ticked {
		from = &s.backlog
	}
	if len(*from) == 0 {
		return Key{}, false
	}
	key = (*from)[0]
	*from = (*from)[1:]
	return key, true
}

func (m *Machine) runQueue(limit int) {
	for m.Evaluations < limit {
		key, ok := m.scheduler.next()
		if !ok {
			return
		}
		el := m.elections[key]
		el.queued = false
		m.processElection(el)
		m.evaluateUrgentCandidates()
		if el.notifyWhenDone && !el.queued {
			el.notifyWhenDone = false
			m.Out.Processed = append(m.Out.Processed, key)
		}
	}
}

func (m *Machine) evaluateUrgentCandidates() {
	for len(m.scheduler.evaluateFirst) > 0 {
		record := m.scheduler.evaluateFirst[0]
		m.scheduler.evaluateFirst = m.scheduler.evaluateFirst[1:]
		m.evaluateSession(record.election, record.session)
		m.Wake(record.election)
	}
}

// cachedNextActive returns the callee in list that should become active next. It caches the result, so that the list is not searched
// again for each standby.
func (m *Machine) cachedNextActive(list *registry.CalleeList) *registry.Entry {
	if m.cache.nextActiveList != list {
		m.cache.nextActive = list.Next()
		m.cache.nextActiveList = list
	}
	return m.cache.nextActive
}

// processElection evaluates three kinds of local sessions in the election el: sessions queued for evaluation, sessions that
// are not standbys, and the standby that is next to take over. It deletes el if its state is no longer needed.
func (m *Machine) processElection(el *election) {
	list := m.list(el.key)
	m.compareInstances(el, list)
	m.reportSupersededTerm(el, list)
	if el.allDue {
		el.allDue = false
		for i := range list.Entries {
			if list.Entries[i].Member == m.self {
				el.markDue(list.Entries[i].Session)
			}
		}
	}
	var sessions []wamp.ID
	if !el.onlyContinues {
		sessions = m.leadingSessions(el, list)
	}
	for _, session := range sessions {
		delete(el.due, session)
	}
	standbys := slices.Sorted(maps.Keys(el.due))
	if len(standbys) > maxStandbysPerPass {
		standbys = standbys[:maxStandbysPerPass]
		unchanged := !el.queued
		m.enqueue(el)
		el.onlyContinues = unchanged
	}
	for _, session := range append(sessions, standbys...) {
		delete(el.due, session)
		m.evaluateSession(el.key, session)
	}
	if len(el.due) == 0 {
		// Drop the map: the cost of clearing a map depends on its largest size ever.
		el.due = nil
	}
	if !el.queued && len(el.candidates) == 0 && !m.needsState(el.key) {
		delete(m.elections, el.key)
		m.ledger.Forget(el.key)
	}
}

// leadingSessions returns the local sessions of the election el that are not standbys, and the standby that is next to take over.
func (m *Machine) leadingSessions(el *election, list *registry.CalleeList) []wamp.ID {
	sessions := slices.Sorted(maps.Keys(el.nonStandbys))
	next := m.nextInLine(el.key, list)
	if next != nil && next.Member == m.self && !slices.Contains(sessions, next.Session) {
		sessions = append(sessions, next.Session)
	}
	return sessions
}

// nextInLine returns the candidate that should become active, or nil if the election already has an active instance.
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
	return m.cachedNextActive(list)
}

// needsState reports whether the election key must stay in memory even without local candidates, to remember its largest
// term and the take-over order of its disconnected instances.
func (m *Machine) needsState(key Key) bool {
	list := m.list(key)
	if _, s := m.declaredIn(key); s != nil && len(list.Entries) == 0 {
		// Over time, a service's pattern can match unboundedly many procedures, so keep no state for unregistered ones.
		return false
	}
	_, follows := list.Follows()
	return (list.Held && !follows) || (m.failoverOf(key) != nil && m.ServiceFor(key) == "")
}

// sortedKeys returns the keys of a map in a fixed order, so that simulations are reproducible.
func sortedKeys[V any](byKey map[Key]V) []Key {
	return slices.SortedFunc(maps.Keys(byKey), Key.Compare)
}
