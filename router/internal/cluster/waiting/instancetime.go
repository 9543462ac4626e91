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
	byProcedure map[wamp.ID]*usageRecord
}

// ShareByCallCount gives the procedures of the callee's session equal numbers of calls, instead of equal running time. That
// is the default.
func (a *InstanceArbiter[P]) ShareByCallCount() {
	a.usage = nil
	for i := range a.order {
		a.order[i].usage = nil
	}
}

// ShareByTime updates how long the calls of the procedure p have occupied the callee's session, and sorts the waiting
// procedures so that the least-served goes first. id is the ID of p, and open is the number of its open calls at the
// session. It must be called after each Update, and after the end of each call.
func (a *InstanceArbiter[P]) ShareByTime(p P, id wamp.ID, open int, now time.Time) {
	if a.usage == nil {
		a.usage = &procedureUsageTable{byProcedure: map[wamp.ID]*usageRecord{}}
	}
	l := a.usage
	own := l.byProcedure[id]
	if own == nil {
		maps.DeleteFunc(l.byProcedure, func(_ wamp.ID, other *usageRecord) bool { return l.canForget(other) })
		own = &usageRecord{}
		l.byProcedure[id] = own
	}
	next := currentUsage{openCalls: open, weight: 1}
	if at := a.find(p); at >= 0 {
		a.order[at].usage = own
		next.openCalls += a.order[at].Reserved
		next.waits = true
	}
	l.update(own, next, now)
	if !slices.IsSortedFunc(a.order, waitingProcedure[P].compareTime) {
		slices.SortStableFunc(a.order, waitingProcedure[P].compareTime)
		a.changed = true
	}
}

// compareTime orders procedures by their usage of the callee's session, lowest first. It returns 0 if either has no recorded
// usage, as happens briefly after queue.share has changed.
func (p waitingProcedure[P]) compareTime(other waitingProcedure[P]) int {
	if p.usage == nil || other.usage == nil {
		return 0
	}
	return p.usage.compare(other.usage)
}
