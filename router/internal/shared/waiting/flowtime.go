package waiting

import (
	"cmp"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
)

// This file implements queue.share: Time (see usage.go) for the flows of a queue. A flow is charged for each call that it
// sends with a credit, until that call ends for its caller or is returned. Choosing the next flow costs O(log n) in the
// number of flows.

// maxPrunedAccounts is the maximum number of idle accounts that one update removes. That keeps up, because an update makes
// at most one account idle.
const maxPrunedAccounts = 2

// usageKey identifies the callees that some flows compete for. Each set of callees has its own usage table, because time
// spent at other callees must not affect the shares.
type usageKey struct {
	group int
	// stamp identifies the one callee to which the selection keys of the calls lead. It is 0 if any callee may take them.
	stamp uint64
}

// flowUsageTable records how long each flow (group of callers) has occupied one set of callees. It exists while any of the
// flows has waiting or running calls.
type flowUsageTable struct {
	usageTable
	key      usageKey
	queue    *Queue
	accounts map[contract.Flow]*flowAccount
	// idle holds exactly the accounts without waiting or running calls, with the lowest used time first.
	idle indexedHeap[*flowAccount]
}

type flowAccount struct {
	account
	flow  contract.Flow
	table *flowUsageTable
	// parts holds the account's waiting calls, with one entry for each sub-queue that uses this usage table.
	parts []*laneFlow
	// index is the position in flowUsageTable.idle.
	index int
}

func (a *flowAccount) position() *int                 { return &a.index }
func (a *flowAccount) before(other *flowAccount) bool { return a.used < other.used }

func (p *laneFlow) position() *int { return &p.index }

// before reports whether p is served before other, which may be in another lane.
func (p *laneFlow) before(other *laneFlow) bool {
	if p.account == nil || other.account == nil || p.account.table != other.account.table {
		return p.turn < other.turn
	}
	return cmp.Or(p.account.compare(&other.account.account), cmp.Compare(p.turn, other.turn)) < 0
}

// hasAccounts reports whether any flow has waiting or running calls under queue.share: Time. The queue stays open meanwhile.
func (q *Queue) hasAccounts() bool { return q.policy != nil && len(q.policy.usageTables) > 0 }

// usageTableFor returns the usage table for the lane of c, creating it if necessary, or nil without queue.share: Time. The
// caller must add an account to the table.
func (q *Queue) usageTableFor(c *Call) *flowUsageTable {
	if !q.policy.SharesTime {
		return nil
	}
	key := usageKey{group: c.lane.class.Group}
	if c.lane.set != &q.shared && c.Request.Keyed(q.callees) {
		if callee := c.Request.SoleCallee(q.callees); callee != nil {
			key.stamp = callee.Stamp
		}
	}
	if q.policy.usageTables == nil {
		q.policy.usageTables = map[usageKey]*flowUsageTable{}
	}
	if q.policy.usageTables[key] == nil {
		q.policy.usageTables[key] = &flowUsageTable{key: key, queue: q, accounts: map[contract.Flow]*flowAccount{}}
	}
	return q.policy.usageTables[key]
}

// add links part to the usage account of its group of callers, and creates the account if necessary.
func (l *flowUsageTable) add(part *laneFlow) {
	a := l.accounts[part.flow.key]
	if a == nil {
		a = &flowAccount{flow: part.flow.key, table: l}
		l.accounts[a.flow] = a
	} else if !a.active() {
		l.idle.remove(a)
	}
	part.account = a
	a.parts = append(a.parts, part)
	part.rotation.byTime.add(part)
	a.adjust(0)
}

// remove unlinks part from its usage account.
func (l *flowUsageTable) remove(part *laneFlow) {
	a := part.account
	part.rotation.byTime.remove(part)
	a.parts = slices.DeleteFunc(a.parts, func(other *laneFlow) bool { return other == part })
	a.adjust(0)
}

// adjust updates the account after a change. places is 1 if one of the flow's calls was sent, -1 if one has ended, and 0 if
// only a.parts has changed.
func (a *flowAccount) adjust(places int) {
	l := a.table
	l.update(&a.account, currentUsage{places: a.places + places, weight: 1, waits: len(a.parts) > 0}, l.queue.m.now)
	if places > 0 {
		l.serve(&a.account)
	}
	for _, part := range a.parts {
		part.rotation.byTime.fix(part.index)
	}
	if !a.active() {
		l.idle.add(a)
	}
	l.prune()
}

// prune removes idle accounts that have not used more than their share. It removes the whole table if no flow is active.
func (l *flowUsageTable) prune() {
	if l.weight == 0 {
		delete(l.queue.policy.usageTables, l.key)
		l.queue.markDirty()
		return
	}
	for range maxPrunedAccounts {
		if len(l.idle) == 0 || !l.isSettled(&l.idle[0].account) {
			return
		}
		delete(l.accounts, l.idle[0].flow)
		l.idle.remove(l.idle[0])
	}
}

// Place is the place in a callee's concurrency limit that one running call occupies. The call's flow is charged for the time
// until Release.
type Place struct {
	// account is nil once the place is released.
	account *flowAccount
}

// takePlace begins to charge an account for a call that was sent.
func (a *flowAccount) takePlace(c *Call) {
	a.adjust(1)
	c.policy.place = &Place{account: a}
	c.Request.ReleaseAtEnd(c.policy.place)
}

// Release stops adding the call's running time to the usage of its group of callers. It changes the Machine's state like any
// other input. It is idempotent, and p may be nil.
func (p *Place) Release() {
	if p != nil && p.account != nil {
		p.account.adjust(-1)
		p.account = nil
	}
}
