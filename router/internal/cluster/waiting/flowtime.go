package waiting

import (
	"cmp"
	"slices"
)

// This file shares the callees' time among the groups of callers in one queue, if queue.share is Time; see usage.go. A group
// is charged for each call that has waited for capacity, from when it is sent until it ends for its caller or is sent back.
// Choosing the next group costs O(log n) in the number of groups.

// maxPrunedUsageRecords is the most idle groups of callers whose recorded callee time one call of flowUsageTable.prune
// deletes. That is enough, because at most one group becomes idle between two such calls.
const maxPrunedUsageRecords = 2

// usageKey identifies a set of callees for which groups of callers compete. Used time is recorded separately for each set,
// because time spent at other callees must not affect the shares.
type usageKey struct {
	group int
	// stamp identifies the registration of the one callee that the calls' routing keys select. It is 0 if any callee may
	// receive them.
	stamp uint64
}

// flowUsageTable records how long each group of callers has occupied one set of callees. It exists while any of the groups
// has waiting or running calls.
type flowUsageTable struct {
	usageTable
	key    usageKey
	queue  *Queue
	byFlow map[FairnessGroup]*flowUsage
	// idle holds the usage records of exactly those groups of callers that have no waiting or running calls, with the lowest
	// used time first.
	idle indexedHeap[*flowUsage]
}

type flowUsage struct {
	usageRecord
	flow  FairnessGroup
	table *flowUsageTable
	// subQueueFlows holds the waiting calls of this group of callers, with one entry for each sub-queue that waits for the same
	// callees.
	subQueueFlows []*subQueueFlow
	// index is the position in flowUsageTable.idle.
	index int
}

func (u *flowUsage) position() *int               { return &u.index }
func (u *flowUsage) before(other *flowUsage) bool { return u.used < other.used }

func (f *subQueueFlow) position() *int { return &f.index }

// before reports whether the group of callers f is served before other, which may be in another sub-queue.
func (f *subQueueFlow) before(other *subQueueFlow) bool {
	if f.usage == nil || other.usage == nil || f.usage.table != other.usage.table {
		return f.turn < other.turn
	}
	return cmp.Or(f.usage.compare(&other.usage.usageRecord), cmp.Compare(f.turn, other.turn)) < 0
}

// tracksUsage reports whether the queue still measures the callee time used by any group of callers, as it does if
// queue.share is Time. The queue stays open meanwhile.
func (q *Queue) tracksUsage() bool { return q.policy != nil && len(q.policy.usageTables) > 0 }

// usageTableFor returns the table of how long each group of callers has occupied the callees that c waits for, and creates
// it if necessary. It returns nil unless queue.share is Time. The table's method add must be called next.
func (q *Queue) usageTableFor(c *Call) *flowUsageTable {
	if !q.policy.SharesTime {
		return nil
	}
	key := usageKey{group: c.subQueue.class.Group}
	if c.subQueue.set != &q.awaitingAnyCallee && c.Request.Keyed(q.callees) {
		if callee := c.Request.SoleCallee(q.callees); callee != nil {
			key.stamp = callee.Stamp
		}
	}
	if q.policy.usageTables == nil {
		q.policy.usageTables = map[usageKey]*flowUsageTable{}
	}
	if q.policy.usageTables[key] == nil {
		q.policy.usageTables[key] = &flowUsageTable{key: key, queue: q, byFlow: map[FairnessGroup]*flowUsage{}}
	}
	return q.policy.usageTables[key]
}

// add attaches one caller group's waiting calls in a sub-queue (part) to the record of how long that group has occupied the
// callees. It creates the record if necessary.
func (t *flowUsageTable) add(part *subQueueFlow) {
	a := t.byFlow[part.flow.key]
	if a == nil {
		a = &flowUsage{flow: part.flow.key, table: t}
		t.byFlow[a.flow] = a
	} else if !a.active() {
		t.idle.remove(a)
	}
	part.usage = a
	a.subQueueFlows = append(a.subQueueFlows, part)
	part.rotation.byTime.add(part)
	a.adjust(0)
}

// remove detaches a caller group's emptied share of a sub-queue (part) from the record of how long that group has occupied
// the callees.
func (t *flowUsageTable) remove(part *subQueueFlow) {
	a := part.usage
	part.rotation.byTime.remove(part)
	a.subQueueFlows = slices.DeleteFunc(a.subQueueFlows, func(other *subQueueFlow) bool { return other == part })
	a.adjust(0)
}

// adjust updates how long a group of callers has occupied the callees, and so the order in which the groups are served.
// places is the change in its number of running calls: 1 if a call was sent, -1 if one has ended, and 0 if only its waiting
// calls have changed.
func (u *flowUsage) adjust(places int) {
	l := u.table
	l.update(&u.usageRecord, currentUsage{openCalls: u.openCalls + places, weight: 1, waits: len(u.subQueueFlows) > 0}, l.queue.m.now)
	if places > 0 {
		l.recordServed(&u.usageRecord)
	}
	for _, part := range u.subQueueFlows {
		part.rotation.byTime.fix(part.index)
	}
	if !u.active() {
		l.idle.add(u)
	}
	l.prune()
}

// prune forgets idle groups of callers that have not used more than their share of the callees' time. It removes the whole
// table if no group has waiting or running calls.
func (t *flowUsageTable) prune() {
	if t.weight == 0 {
		delete(t.queue.policy.usageTables, t.key)
		t.queue.markDirty()
		return
	}
	for range maxPrunedUsageRecords {
		if len(t.idle) == 0 || !t.canForget(&t.idle[0].usageRecord) {
			return
		}
		delete(t.byFlow, t.idle[0].flow)
		t.idle.remove(t.idle[0])
	}
}

// RunningCall measures one call's running time, when callees are shared fairly by time (queue.share is Time). The time until
// Release is added to the usage of the call's group of callers, such as its tenant.
type RunningCall struct {
	// usage is the usage record to which the call's running time is added. It is nil after Release.
	usage *flowUsage
}

// startRunningCall begins to add the running time of c, which was just sent, to the usage of its group of callers.
func (u *flowUsage) startRunningCall(c *Call) {
	u.adjust(1)
	c.policy.running = &RunningCall{usage: u}
	c.Request.ReleaseAtEnd(c.policy.running)
}

// Release stops adding the call's running time to the usage of its group of callers. It modifies the queue, so it needs the
// same locking as the methods of Machine. It is idempotent, and c may be nil.
func (c *RunningCall) Release() {
	if c != nil && c.usage != nil {
		c.usage.adjust(-1)
		c.usage = nil
	}
}
