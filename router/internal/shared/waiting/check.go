package waiting

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
)

// Check verifies the invariants that are documented at the fields of Machine, Queue and Call. It visits every call, so only
// tests use it.
func (m *Machine) Check() error {
	if len(m.queues) != len(m.deadlines) {
		return fmt.Errorf("%d queues have %d deadlines", len(m.queues), len(m.deadlines))
	}
	waiting := map[*Caller]int32{}
	dirty := 0
	indexed := 0
	for i, q := range m.deadlines {
		if m.queues[q.Key] != q || q.index != i {
			return fmt.Errorf("queue %s is misplaced", q.Key.URI)
		}
		index := m.indexFor(q)
		if q.indexedIn != index || index != nil && !index.Has(q) {
			return fmt.Errorf("queue %s is not in its index", q.Key.URI)
		}
		if q.indexedIn != nil {
			indexed++
		}
		if q.dirty {
			dirty++
		}
		if err := errors.Join(q.checkSchedule(), q.checkSubQueues(waiting), q.checkBlocked(), q.checkPolicy()); err != nil {
			return fmt.Errorf("queue %s: %w", q.Key.URI, err)
		}
	}
	if indexed != m.unserved.Len()+m.wildcards.Len() {
		return errors.New("an index has a queue that has ended")
	}
	if dirty != len(m.dirty) {
		return fmt.Errorf("%d queues are dirty, and %d are listed as that", dirty, len(m.dirty))
	}
	return m.checkCallers(waiting)
}

func (q *Queue) checkSchedule() error {
	switch {
	case q.dirty:
		return nil
	case q.deadline.IsZero():
		return errors.New("it has no deadline")
	case q.empty() && len(q.blocked) == 0 && q.probe == nil && !q.tracksUsage():
		return errors.New("it has ended and is still open")
	case len(q.due) > 0 && q.probe == nil:
		return errors.New("a ticket is due and no step is scheduled")
	}
	return nil
}

// checkSubQueues verifies the sub-queues and call counts of q, and adds each caller's number of calls to the given map.
func (q *Queue) checkSubQueues(waiting map[*Caller]int32) error {
	var calls [stateCount]int
	var broken error
	check := func(set *subQueueSet, state State) {
		for _, l := range *set {
			if l.set != set || l.state != state || len(l.calls) == 0 || set != &q.unsorted && set.find(l.class) != l {
				broken = errors.New("a lane is empty or misplaced")
				return
			}
			broken = cmp.Or(broken, q.checkSubQueue(l, waiting))
			calls[state] += len(l.calls)
		}
	}
	check(&q.unrouted, ForCallee)
	check(&q.unsorted, ForCallee)
	check(&q.awaitingEarlierCall, ForEarlierCall)
	check(&q.awaitingAnyCallee, ForCapacity)
	for _, t := range q.blocked {
		check(&t.subQueues, ForCapacity)
	}
	if broken != nil {
		return broken
	}
	if calls != q.calls {
		return fmt.Errorf("it has %v calls and counts %v", calls, q.calls)
	}
	if len(q.unsorted) > 0 && !q.rerouted {
		return errors.New("it has unsorted calls and may spend credits")
	}
	if q.chargedCall != nil && q.chargedCall.queue != q {
		return errors.New("its payer has left")
	}
	return nil
}

func (q *Queue) checkSubQueue(l *subQueue, waiting map[*Caller]int32) error {
	bytes := 0
	for i, c := range l.calls {
		var calls []*Call
		if c.orderedKey != (callerCalleeKey{}) {
			calls = q.m.ordered[c.orderedKey]
		}
		at, chained := slices.BinarySearchFunc(calls, c, compare)
		switch {
		case c.queue != q || c.subQueue != l || c.index != i || c.Request == nil:
			return fmt.Errorf("call %d is misplaced", c.Position)
		case compare(l.calls[max(0, i-1)/2], c) > 0:
			return fmt.Errorf("call %d is out of order", c.Position)
		case chained != (c.orderedKey != callerCalleeKey{}):
			return fmt.Errorf("call %d is not in its chain", c.Position)
		case l.state == ForEarlierCall && at == 0:
			return fmt.Errorf("call %d waits behind no call", c.Position)
		}
		bytes += c.Size
		waiting[c.Caller]++
	}
	if bytes != l.bytes {
		return fmt.Errorf("a lane has %d bytes and counts %d", bytes, l.bytes)
	}
	return nil
}

func (q *Queue) checkBlocked() error {
	if len(q.blocked) != len(q.byStamp) {
		return fmt.Errorf("it has %d tickets and %d stamps", len(q.blocked), len(q.byStamp))
	}
	limited := 0
	for i, t := range q.blocked {
		if t.reason == Limit {
			limited++
		}
		stamp := t.callee.Stamp
		switch {
		case t.index != i || q.byStamp[stamp] != t || q.callees.FindAt(t.callee.Member, stamp) != t.callee:
			return fmt.Errorf("the ticket for %d is misplaced", stamp)
		case t.due != slices.Contains(q.due, t), !t.due && (t.requestedAt.IsZero() || t.granted > 0):
			return fmt.Errorf("the ticket for %d is not scheduled", stamp)
		case slices.Contains(q.paused, t) != (t.reason == Paused && t.callee.Handle != nil):
			return fmt.Errorf("the pause of %d is not noted", stamp)
		case t.atLimitBeforePause && t.reason != Paused:
			return fmt.Errorf("the ticket for %d has a backlog without a pause", stamp)
		}
	}
	if limited != q.atLimitCount {
		return fmt.Errorf("it has %d tickets with reason Limit and counts %d", limited, q.atLimitCount)
	}
	if q.invalid || q.hashAvailability(q.procedure, q.callees) != q.availabilityHash {
		return nil // the callees' state is outdated until the next Machine.Step
	}
	for _, l := range q.awaitingAnyCallee {
		for i := range q.callees.Entries {
			callee := &q.callees.Entries[i]
			if l.first().Request.IsEligible(q.callees, l.class, callee) && q.byStamp[callee.Stamp] == nil {
				return fmt.Errorf("call %d waits for room and has not asked %d", l.first().Position, callee.Stamp)
			}
		}
	}
	return nil
}

// checkPolicy verifies that the indexes for queue.timeout and queue.fairness agree with the calls in the queue.
func (q *Queue) checkPolicy() error {
	if q.policy == nil {
		return nil
	}
	var limits limitCounts
	lanes := slices.Concat(q.unrouted, q.unsorted, q.awaitingEarlierCall, q.awaitingAnyCallee)
	for _, t := range q.blocked {
		limits.count(t, 1)
		lanes = append(lanes, t.subQueues...)
		if slices.ContainsFunc(t.subQueues, func(l *subQueue) bool { return l.waitsFor != t }) {
			return errors.New("a lane does not know its ticket")
		}
	}
	if limits != q.policy.limitCounts {
		return fmt.Errorf("its tickets are %+v and it counts %+v", limits, q.policy.limitCounts)
	}
	running := 0
	members := map[*flow]int{}
	for _, l := range lanes {
		timed, err := q.checkIndexes(l, members)
		if err != nil {
			return err
		}
		if timed > 0 && q.limitsOf(l).atLimit > 0 {
			running++
		}
	}
	if running != len(q.policy.running) {
		return fmt.Errorf("%d lanes are at a limit, and %d stopwatches run", running, len(q.policy.running))
	}
	for _, f := range q.policy.flows {
		if f.calls == 0 || f.calls != members[f] {
			return fmt.Errorf("a flow has %d calls and counts %d", members[f], f.calls)
		}
	}
	for _, l := range q.policy.usageTables {
		if err := l.check(); err != nil {
			return err
		}
	}
	return nil
}

func (l *flowUsageTable) check() error {
	if l.weight == 0 || l.weight+len(l.idle) != len(l.byFlow) {
		return fmt.Errorf("a ledger has %d accounts, and counts %d active and %d idle ones", len(l.byFlow), l.weight, len(l.idle))
	}
	for _, a := range l.byFlow {
		stray := slices.ContainsFunc(a.subQueueFlows, func(p *subQueueFlow) bool { return len(p.members) == 0 || !p.rotation.byTime.has(p) })
		if stray || a.openCalls < 0 || a.active() == l.idle.has(a) {
			return fmt.Errorf("the account of flow %v is misplaced", a.flow)
		}
	}
	return nil
}

// checkIndexes verifies that the calls of l are in the indexes for queue.fairness and queue.timeout. It adds the number of
// calls of each fairness group to members, and returns the number of calls with a queue timeout.
func (q *Queue) checkIndexes(l *subQueue, members map[*flow]int) (timed int, err error) {
	for _, c := range l.calls {
		state := cmp.Or(c.policy, &policyState{})
		m := &state.member
		members[m.flow]++
		if q.isFair() && l.state == ForCapacity && (m.subQueueFlow == nil || l.rotation.byFlow[m.flow] != m.subQueueFlow || !m.subQueueFlow.members.has(m)) {
			return 0, fmt.Errorf("call %d gets no turn", c.Position)
		}
		if state.wait.stopwatch == nil {
			continue
		}
		if state.wait.stopwatch != l.stopwatch || !l.stopwatch.waits.has(&state.wait) {
			return 0, fmt.Errorf("call %d is not timed by its lane", c.Position)
		}
		timed++
	}
	return timed, nil
}

func (m *Machine) checkCallers(waiting map[*Caller]int32) error {
	chained := map[*Caller]int32{}
	for key, calls := range m.ordered {
		stray := slices.ContainsFunc(calls, func(c *Call) bool { return c.orderedKey != key || c.queue == nil })
		if stray || len(calls) == 0 || !slices.IsSortedFunc(calls, compare) {
			return fmt.Errorf("the chain to session %d is broken", key.callee)
		}
		chained[key.caller] += int32(len(calls))
	}
	for caller, n := range waiting {
		if caller != nil && (caller.Waiting.Load() != n || caller.BlockingLaterCalls.Load() != chained[caller]) {
			return fmt.Errorf("a caller has %d waiting and %d chained calls, and counts %d and %d",
				n, chained[caller], caller.Waiting.Load(), caller.BlockingLaterCalls.Load())
		}
	}
	return nil
}
