package waiting

import "container/list"

// With queue.fairness, the calls of a queue are divided into flows, such as one per tenant, which take turns. Each sub-queue
// that waits for capacity keeps its flows in round-robin order. When a callee has capacity, the flow that has waited longest
// for its turn sends its first call that the callee may receive, from any sub-queue. All calls of a session are in one flow,
// so they keep their order.
//
// A turn costs the same however many flows wait. A flow exists only while it has calls. With queue.share: Time,
// flowtime.go decides which flow has the turn.

// flow counts the waiting calls that get one share under queue.fairness, such as the calls of one tenant.
type flow struct {
	key FairnessGroup
	// calls is the number of the flow's waiting calls, which is never 0. bytes is their total size.
	calls, bytes int
}

// flowSet tracks the groups of callers, such as tenants, that take turns in one queue under queue.fairness.
type flowSet struct {
	// flows holds the groups of callers, such as tenants, that have waiting calls. It is set to nil when empty, because a Go
	// map does not shrink.
	flows map[FairnessGroup]*flow
	// lastTurn is the last sequence number given to a group of callers when it moved to the end of the round-robin order.
	lastTurn uint64
	// usageTables records how long each group of callers has occupied the callees. It is empty unless queue.share is Time.
	usageTables map[usageKey]*flowUsageTable
}

// rotation is the round-robin order of the groups of callers, such as tenants, that have calls in one sub-queue.
type rotation struct {
	// order lists the groups of callers as *subQueueFlow values, in round-robin order. byFlow indexes the same values.
	order  list.List
	byFlow map[*flow]*subQueueFlow
	// usage records how long each group of callers has occupied the callees. It is nil unless queue.share is Time. If it is
	// set, byTime contains the same groups as order, with the least-served group first.
	usage  *flowUsageTable
	byTime indexedHeap[*subQueueFlow]
}

// front returns the group of callers that is served next.
func (r *rotation) front() *subQueueFlow {
	if r.usage != nil {
		return r.byTime[0]
	}
	return r.order.Front().Value.(*subQueueFlow)
}

// subQueueFlow holds the calls that one group of callers, such as a tenant, has in one sub-queue.
type subQueueFlow struct {
	flow *flow
	// members holds the waiting calls in sending order. It is never empty.
	members indexedHeap[*flowMember]
	// turn is a queue-wide sequence number, assigned when the group of callers joins the sub-queue or is served. The lowest
	// number is served next, also across sub-queues.
	turn     uint64
	element  *list.Element
	rotation *rotation
	// usage records how long this group of callers has occupied the callees. It is nil unless queue.share is Time. If it
	// is set, index is the position in rotation.byTime.
	usage *flowUsage
	index int
}

// flowMember links a waiting call to the group of callers, such as a tenant, to which queue.fairness assigns it.
type flowMember struct {
	call *Call
	// flow is the call's group of callers. It is nil unless the call waits in a queue with queue.fairness.
	flow *flow
	// subQueueFlow holds the calls of the same group of callers in the same sub-queue, and index is this call's position in
	// its heap. It is nil unless the call was queued for a full or paused callee.
	subQueueFlow *subQueueFlow
	index        int
}

func (m *flowMember) position() *int                { return &m.index }
func (m *flowMember) before(other *flowMember) bool { return compare(m.call, other.call) < 0 }

func (q *Queue) isFair() bool { return q.policy != nil && q.policy.Fairness.By != "" }

// FlowOf returns the number and total size of the waiting calls that queue.fairness puts in the same group as r. Both are 0
// without fairness.
func (q *Queue) FlowOf(r Request) (calls, bytes int) {
	if !q.isFair() {
		return 0, 0
	}
	f := q.policy.flows[r.Flow(q.policy.Fairness)]
	if f == nil {
		return 0, 0
	}
	return f.calls, f.bytes
}

// join adds a newly queued call to the group of callers that key identifies. If the call waits for capacity, and is the
// group's first in its sub-queue, the group goes to the end of that sub-queue's round-robin order.
func (s *flowSet) join(m *flowMember, key FairnessGroup) {
	f := s.flows[key]
	if f == nil {
		if s.flows == nil {
			s.flows = map[FairnessGroup]*flow{}
		}
		f = &flow{key: key}
		s.flows[key] = f
	}
	f.calls++
	f.bytes += m.call.Size
	m.flow = f
	l := m.call.subQueue
	if l.state != ForCapacity {
		return
	}
	if l.rotation == nil {
		l.rotation = &rotation{byFlow: map[*flow]*subQueueFlow{}, usage: m.call.queue.usageTableFor(m.call)}
	}
	m.subQueueFlow = l.rotation.byFlow[f]
	if m.subQueueFlow == nil {
		s.lastTurn++
		m.subQueueFlow = &subQueueFlow{flow: f, turn: s.lastTurn, rotation: l.rotation}
		m.subQueueFlow.element = l.rotation.order.PushBack(m.subQueueFlow)
		l.rotation.byFlow[f] = m.subQueueFlow
		if l.rotation.usage != nil {
			l.rotation.usage.add(m.subQueueFlow)
		}
	}
	m.subQueueFlow.members.add(m)
}

// leave removes a call from its fairness group, if it has one, before the call leaves its sub-queue.
func (s *flowSet) leave(m *flowMember) {
	f := m.flow
	if f == nil {
		return
	}
	if m.subQueueFlow != nil {
		m.call.subQueue.rotation.remove(m)
	}
	m.flow = nil
	f.calls--
	f.bytes -= m.call.Size
	if f.calls == 0 {
		delete(s.flows, f.key)
	}
	if len(s.flows) == 0 {
		s.flows = nil
	}
}

func (r *rotation) remove(m *flowMember) {
	m.subQueueFlow.members.remove(m)
	if len(m.subQueueFlow.members) == 0 {
		r.order.Remove(m.subQueueFlow.element)
		delete(r.byFlow, m.flow)
		if r.usage != nil {
			r.usage.remove(m.subQueueFlow)
		}
	}
	m.subQueueFlow = nil
}

// nextTurn returns the call that queue.fairness sends next to the callee t, and how many groups of callers wait for that
// callee.
func (q *Queue) nextTurn(t *blockedCallee) (c *Call, flows int) {
	var due *subQueueFlow
	for l := range q.subQueuesFor(t) {
		flows += l.rotation.order.Len()
		front := l.rotation.front()
		if due == nil || front.before(due) {
			due = front
		}
	}
	if due == nil {
		return nil, 0
	}
	first := due.members[0]
	for l := range q.subQueuesFor(t) {
		part := l.rotation.byFlow[due.flow]
		if part != nil && part.members[0].before(first) {
			first = part.members[0]
		}
	}
	// The sum counts a group of callers once per sub-queue, so cap it at the number of groups.
	return first.call, min(flows, len(q.policy.flows))
}

// endTurn moves the fairness group of c, which was just sent to the callee t, behind the other groups that wait for t.
func (q *Queue) endTurn(c *Call, t *blockedCallee) {
	if !q.isFair() {
		return
	}
	f := c.policy.member.flow
	q.policy.lastTurn++
	for l := range q.subQueuesFor(t) {
		part := l.rotation.byFlow[f]
		if part == nil {
			continue
		}
		part.turn = q.policy.lastTurn
		l.rotation.order.MoveToBack(part.element)
		if part.usage != nil {
			l.rotation.byTime.fix(part.index)
		}
	}
	if a := c.policy.member.subQueueFlow.usage; a != nil {
		a.startRunningCall(c)
	}
}
