package waiting

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
)

// Check verifies the invariants that are documented at the fields of Machine, Queue and Call. It visits every call, so only
// tests use it.
func Check(m *Machine) error {
	if len(m.queues) != len(m.deadlines) {
		return fmt.Errorf("the machine has %d queues, but %d deadlines", len(m.queues), len(m.deadlines))
	}
	waiting := map[*Caller]int32{}
	dirty := 0
	indexed := 0
	for i, q := range m.deadlines {
		if m.queues[q.Key] != q || q.index != i {
			return fmt.Errorf("queue %s is not stored under its key, or has the wrong index in the heap of deadlines", q.Key.URI)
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
		if err := errors.Join(q.checkSchedule(), q.checkSubQueues(waiting), q.checkBlocked(), q.checkPolicy(), q.checkService()); err != nil {
			return fmt.Errorf("queue %s: %w", q.Key.URI, err)
		}
	}
	if indexed != m.unserved.Len()+m.wildcards.Len() {
		return errors.New("an index holds a queue that was closed")
	}
	if dirty != len(m.dirty) {
		return fmt.Errorf("%d queues are marked dirty, but the list of dirty queues has %d", dirty, len(m.dirty))
	}
	return m.checkCallers(waiting)
}

func (q *Queue) checkService() error {
	s := q.service
	if s != nil && (q.m.services[s.key] != s || s.queues[q.serviceIndex] != q) {
		return errors.New("the queue is not listed among the queues of its service")
	}
	return nil
}

func (q *Queue) checkSchedule() error {
	switch {
	case q.dirty:
		return nil
	case q.deadline.IsZero():
		return errors.New("the queue has no deadline")
	case q.empty() && len(q.blocked) == 0 && q.probe == nil && !q.tracksUsage():
		return errors.New("the queue is still open although it has nothing left to do")
	case len(q.due) > 0 && q.probe == nil:
		return errors.New("a blocked callee is due, but no step is scheduled")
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
				broken = errors.New("a sub-queue is empty, is in the wrong set, or has the wrong state")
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
		return fmt.Errorf("the sub-queues hold %v calls by state, but the queue's counters say %v", calls, q.calls)
	}
	if len(q.unsorted) > 0 && !q.rerouted {
		return errors.New("the queue has unsorted calls, but is not marked as rerouted")
	}
	if q.chargedCall != nil && q.chargedCall.queue != q {
		return errors.New("the call that is charged for the queue's memory has left the queue")
	}
	return nil
}

func (q *Queue) checkSubQueue(l *subQueue, waiting map[*Caller]int32) error {
	bytes := 0
	for i, c := range l.calls {
		list := q.m.ordered[c.orderedKey]
		chained := list != nil && list.calls.Has(c)
		switch {
		case c.queue != q || c.subQueue != l || c.index != i || c.Request == nil:
			return fmt.Errorf("call %d has the wrong queue, sub-queue or index, or no request", c.Position)
		case compare(l.calls[max(0, i-1)/2], c) > 0:
			return fmt.Errorf("call %d violates the heap order of its sub-queue", c.Position)
		case chained != (c.orderedKey != callerCalleeKey{}):
			return fmt.Errorf("call %d is missing from its ordered list", c.Position)
		case l.state == ForEarlierCall && list.previous(c) == nil:
			return fmt.Errorf("call %d waits for an earlier call, but has none in its ordered list", c.Position)
		}
		bytes += c.Size
		if c.Caller != nil && c.Caller.lastQueue != q && !c.Caller.spansQueues {
			return fmt.Errorf("the caller of call %d has calls in several queues, but is not marked so", c.Position)
		}
		waiting[c.Caller]++
	}
	if bytes != l.bytes {
		return fmt.Errorf("the calls of a sub-queue hold %d bytes, but its counter says %d", bytes, l.bytes)
	}
	return nil
}

func (q *Queue) checkBlocked() error {
	if len(q.blocked) != len(q.byStamp) {
		return fmt.Errorf("the queue lists %d blocked callees, but its index by stamp has %d", len(q.blocked), len(q.byStamp))
	}
	limited := 0
	for i, t := range q.blocked {
		if t.reason == Limit {
			limited++
		}
		stamp := t.callee.Stamp
		switch {
		case t.index != i || q.byStamp[stamp] != t || q.callees.FindAt(t.callee.Member, stamp) != t.callee:
			return fmt.Errorf("blocked callee %d is indexed wrongly, or is not in the list of callees", stamp)
		case t.due != slices.Contains(q.due, t), !t.due && (t.requestedAt.IsZero() || t.granted > 0):
			return fmt.Errorf("blocked callee %d is neither correctly listed as due nor waiting for a requested credit", stamp)
		case slices.Contains(q.paused, t) != (t.reason == Paused && t.callee.Handle != nil):
			return fmt.Errorf("the list of paused callees disagrees with the state of blocked callee %d", stamp)
		case t.atLimitBeforePause && t.reason != Paused:
			return fmt.Errorf("blocked callee %d has atLimitBeforePause set, but is not paused", stamp)
		}
	}
	if limited != q.atLimitCount {
		return fmt.Errorf("%d callees are blocked with the reason Limit, but the queue's counter says %d", limited, q.atLimitCount)
	}
	if q.invalid || q.hashAvailability(q.procedure, q.callees) != q.availabilityHash || q.m.table.Silent.Load() != q.silent {
		return nil // the callees' state is outdated until the next Machine.Step
	}
	for _, l := range q.awaitingAnyCallee {
		for i := range q.callees.Entries {
			callee := &q.callees.Entries[i]
			if l.first().Request.IsEligible(q.callees, l.class, callee) && q.byStamp[callee.Stamp] == nil {
				return fmt.Errorf("call %d waits for any callee, but the queue has requested no credit for the eligible callee %d", l.first().Position, callee.Stamp)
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
			return errors.New("a sub-queue does not point to the blocked callee that it waits for")
		}
	}
	if limits != q.policy.limitCounts {
		return fmt.Errorf("the blocked callees add up to %+v, but the policy's counters say %+v", limits, q.policy.limitCounts)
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
		return fmt.Errorf("%d sub-queues with a queue timeout wait at a concurrency limit, but %d timeout clocks run", running, len(q.policy.running))
	}
	for _, f := range q.policy.flows {
		if f.calls == 0 || f.calls != members[f] {
			return fmt.Errorf("a flow has %d calls and its counter says %d, want equal numbers above zero", members[f], f.calls)
		}
	}
	for _, l := range q.policy.usageTables {
		if err := l.check(); err != nil {
			return err
		}
	}
	return nil
}

func (t *flowUsageTable) check() error {
	if t.weight == 0 || t.weight+len(t.idle) != len(t.byFlow) {
		return fmt.Errorf("a usage table has %d records, but counts %d active and %d idle records", len(t.byFlow), t.weight, len(t.idle))
	}
	for _, a := range t.byFlow {
		stray := slices.ContainsFunc(a.subQueueFlows, func(p *subQueueFlow) bool { return len(p.members) == 0 || !p.rotation.byTime.has(p) })
		if stray || a.openCalls < 0 || a.active() == t.idle.has(a) {
			return fmt.Errorf("the usage record of flow %v is indexed wrongly, or has a negative number of open calls", a.flow)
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
			return 0, fmt.Errorf("call %d is missing from the fairness rotation of its sub-queue", c.Position)
		}
		if state.wait.stopwatch == nil {
			continue
		}
		if state.wait.stopwatch != l.stopwatch || !l.stopwatch.waits.has(&state.wait) {
			return 0, fmt.Errorf("call %d is not on the timeout clock of its sub-queue", c.Position)
		}
		timed++
	}
	return timed, nil
}

func (m *Machine) checkCallers(waiting map[*Caller]int32) error {
	chained := map[*Caller]int32{}
	for key, list := range m.ordered {
		var calls []*Call
		list.calls.Ascend(func(c *Call) bool {
			calls = append(calls, c)
			return true
		})
		stray := slices.ContainsFunc(calls, func(c *Call) bool { return c.orderedKey != key || c.queue == nil })
		if stray || len(calls) == 0 || !slices.IsSortedFunc(calls, compare) {
			return fmt.Errorf("the ordered list of calls to session %d is empty, is unsorted, or holds a call that does not belong to it", key.callee)
		}
		chained[key.caller] += int32(len(calls))
	}
	for caller, n := range waiting {
		if caller != nil && (caller.Waiting.Load() != n || caller.BlockingLaterCalls.Load() != chained[caller]) {
			return fmt.Errorf("a caller has %d waiting calls and %d in ordered lists, but its counters say %d and %d",
				n, chained[caller], caller.Waiting.Load(), caller.BlockingLaterCalls.Load())
		}
	}
	return nil
}
