package waiting

import (
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file shares the time of one callee session among its procedures, if queue.share is Time; see usage.go. The procedure
// with the lowest usage is served first.

// procedureUsageTable records how long each procedure's calls have occupied a callee session. It is keyed by procedure ID,
// because excess usage must be remembered even while none of the procedure's calls wait.
type procedureUsageTable struct {
	usageTable
	accounts map[wamp.ID]*account
}

// ShareByCallCount gives the procedures of the callee's session equal numbers of calls, instead of equal running time. That
// is the default.
func (a *InstanceArbiter[P]) CountCalls() {
	a.usage = nil
	for i := range a.order {
		a.order[i].account = nil
	}
}

// ShareByTime updates how long the calls of the procedure p have occupied the callee's session, and sorts the waiting
// procedures so that the least-served goes first. id is the ID of p, and open is the number of its open calls at the
// session. It must be called after each Update, and after the end of each call.
func (a *InstanceArbiter[P]) ShareTime(p P, id wamp.ID, open int, now time.Time) {
	if a.usage == nil {
		a.usage = &procedureUsageTable{accounts: map[wamp.ID]*account{}}
	}
	l := a.usage
	own := l.accounts[id]
	if own == nil {
		maps.DeleteFunc(l.accounts, func(_ wamp.ID, other *account) bool { return l.isSettled(other) })
		own = &account{}
		l.accounts[id] = own
	}
	next := currentUsage{places: open, weight: 1}
	if at := a.find(p); at >= 0 {
		a.order[at].account = own
		next.places += a.order[at].Held
		next.waits = true
	}
	l.update(own, next, now)
	if !slices.IsSortedFunc(a.order, contender[P].compareTime) {
		slices.SortStableFunc(a.order, contender[P].compareTime)
		a.changed = true
	}
}

// compareTime orders procedures by their usage of the callee's session, lowest first. It returns 0 if either has no recorded
// usage, as happens briefly after queue.share has changed.
func (c contender[P]) compareTime(other contender[P]) int {
	if c.account == nil || other.account == nil {
		return 0
	}
	return c.account.compare(other.account)
}
