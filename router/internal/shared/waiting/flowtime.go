package waiting

import (
	"cmp"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
)

// This file applies ledger.go to the flows of a queue. A flow is charged for each call that it sends for a credit, until that
// call ends for its caller or comes back. A turn costs O(log n) in the number of flows.

// forgetAtOnce is how many settled accounts one change removes at most. A change makes at most one account idle.
const forgetAtOnce = 2

// ledgerKey identifies the callees that some flows compete for. Time at other callees says nothing about their shares.
type ledgerKey struct {
	group int
	// stamp identifies the one callee to which the selection keys of the calls lead. It is 0 if any callee may take them.
	stamp uint64
}

// flowLedger has the accounts of flows. It exists while one of them is active.
type flowLedger struct {
	ledger
	key      ledgerKey
	queue    *Queue
	accounts map[contract.Flow]*flowAccount
	// idle has exactly the accounts that are not active, the one with the least debt first.
	idle indexedHeap[*flowAccount]
}

type flowAccount struct {
	account
	flow   contract.Flow
	ledger *flowLedger
	// parts are those of the flow in the lanes of this ledger.
	parts []*laneFlow
	// index is the position in flowLedger.idle.
	index int
}

func (a *flowAccount) position() *int                 { return &a.index }
func (a *flowAccount) before(other *flowAccount) bool { return a.used < other.used }

func (p *laneFlow) position() *int { return &p.index }

// before reports whether a part has its turn before another one, which may be in another lane.
func (p *laneFlow) before(other *laneFlow) bool {
	if p.account == nil || other.account == nil || p.account.ledger != other.account.ledger {
		return p.turn < other.turn
	}
	return cmp.Or(p.account.compare(&other.account.account), cmp.Compare(p.turn, other.turn)) < 0
}

// hasAccounts reports whether a flow waits or is being charged. The queue stays open until none is.
func (q *Queue) hasAccounts() bool { return q.policy != nil && len(q.policy.ledgers) > 0 }

// ledgerFor returns the ledger for the lane of a call, or nil if turns count calls. An account must be opened in it.
func (q *Queue) ledgerFor(c *Call) *flowLedger {
	if !q.policy.SharesTime {
		return nil
	}
	key := ledgerKey{group: c.lane.class.Group}
	if c.lane.set != &q.shared && c.Request.Keyed(q.callees) {
		if callee := c.Request.SoleCallee(q.callees); callee != nil {
			key.stamp = callee.Stamp
		}
	}
	if q.policy.ledgers == nil {
		q.policy.ledgers = map[ledgerKey]*flowLedger{}
	}
	if q.policy.ledgers[key] == nil {
		q.policy.ledgers[key] = &flowLedger{key: key, queue: q, accounts: map[contract.Flow]*flowAccount{}}
	}
	return q.policy.ledgers[key]
}

// add links a new part to the account of its flow.
func (l *flowLedger) add(part *laneFlow) {
	a := l.accounts[part.flow.key]
	if a == nil {
		a = &flowAccount{flow: part.flow.key, ledger: l}
		l.accounts[a.flow] = a
	} else if !a.active() {
		l.idle.remove(a)
	}
	part.account = a
	a.parts = append(a.parts, part)
	part.rotation.byTime.add(part)
	a.hold(0)
}

// remove undoes add.
func (l *flowLedger) remove(part *laneFlow) {
	a := part.account
	part.rotation.byTime.remove(part)
	a.parts = slices.DeleteFunc(a.parts, func(other *laneFlow) bool { return other == part })
	a.hold(0)
}

// hold updates an account after its parts have changed, or after it has taken (1) or released (-1) a place.
func (a *flowAccount) hold(places int) {
	l := a.ledger
	l.update(&a.account, stake{places: a.places + places, weight: 1, waits: len(a.parts) > 0}, l.queue.m.now)
	if places > 0 {
		l.serve(&a.account)
	}
	for _, part := range a.parts {
		part.rotation.byTime.fix(part.index)
	}
	if !a.active() {
		l.idle.add(a)
	}
	l.forgetSettled()
}

// forgetSettled removes accounts without a debt, and the whole ledger if no flow is left to which a debt is owed.
func (l *flowLedger) forgetSettled() {
	if l.weight == 0 {
		delete(l.queue.policy.ledgers, l.key)
		l.queue.touch()
		return
	}
	for range forgetAtOnce {
		if len(l.idle) == 0 || !l.isSettled(&l.idle[0].account) {
			return
		}
		delete(l.accounts, l.idle[0].flow)
		l.idle.remove(l.idle[0])
	}
}

// Place is the place at a callee that one call holds for its flow.
type Place struct {
	// account is nil once the place is released.
	account *flowAccount
}

// takePlace begins to charge an account for a call that was sent.
func (a *flowAccount) takePlace(c *Call) {
	a.hold(1)
	c.policy.place = &Place{account: a}
	c.Request.ReleaseAtEnd(c.policy.place)
}

// Release ends the charge for a place. It is an input of the machine, and may be repeated. p may be nil.
func (p *Place) Release() {
	if p != nil && p.account != nil {
		p.account.hold(-1)
		p.account = nil
	}
}
