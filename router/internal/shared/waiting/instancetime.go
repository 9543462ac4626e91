package waiting

import (
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file applies ledger.go to the procedures of an InstanceArbiter, whose line is then sorted by their accounts.

// procedureLedger has the accounts of procedures. They are kept by id, because a debt outlasts the procedure's Arbiter.
type procedureLedger struct {
	ledger
	accounts map[wamp.ID]*account
}

// CountCalls makes the procedures take turns by calls, as the zero value does.
func (a *InstanceArbiter[P]) CountCalls() {
	a.ledger = nil
	for i := range a.line {
		a.line[i].account = nil
	}
}

// ShareTime charges a procedure until now, and sorts the line by time. id is that of the procedure, and open is the number of
// its calls at the session. It must be called after each Update, and after the end of each call.
func (a *InstanceArbiter[P]) ShareTime(p P, id wamp.ID, open int, now time.Time) {
	if a.ledger == nil {
		a.ledger = &procedureLedger{accounts: map[wamp.ID]*account{}}
	}
	l := a.ledger
	own := l.accounts[id]
	if own == nil {
		maps.DeleteFunc(l.accounts, func(_ wamp.ID, other *account) bool { return l.isSettled(other) })
		own = &account{}
		l.accounts[id] = own
	}
	next := stake{places: open, weight: 1}
	if at := a.find(p); at >= 0 {
		a.line[at].account = own
		next.places += a.line[at].Held
		next.waits = true
	}
	l.update(own, next, now)
	if !slices.IsSortedFunc(a.line, contender[P].compareTime) {
		slices.SortStableFunc(a.line, contender[P].compareTime)
		a.changed = true
	}
}

// compareTime orders the line. A procedure has no account for a moment after the declaration has changed.
func (c contender[P]) compareTime(other contender[P]) int {
	if c.account == nil || other.account == nil {
		return 0
	}
	return c.account.compare(other.account)
}
