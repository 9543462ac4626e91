package waiting

import (
	"cmp"
	"time"
)

// With queue.share: Time, rivals for the places of callees get equal time. Rivals are the flows of a queue (flowtime.go), the
// routers of an Arbiter (routertime.go) and the procedures of an InstanceArbiter (instancetime.go). No duration is known
// in advance, so a free place is assigned by two facts:
//
//  1. It goes to the rival that holds the fewest places. That alone shares many places evenly. Going by past time alone
//     would give all places to one rival until it has caught up, and then all to the next.
//  2. Among those, it goes to the one that has held places for the shortest time. That shares the remainder, or the only
//     place.
//
// The second rule is start-time fair queueing (Goyal, Vin and Cheng, 1996). A rival that begins to wait is put level with
// the one that was served last, so it has saved nothing while it was idle. It keeps a debt, or a caller with one slow call
// at a time would never pay. Each call of the others reduces that debt, so no rival starves.

// ledger relates the accounts of some rivals. Its levels are values of account.used, and never fall.
type ledger struct {
	// entry is the least level of an account that begins to wait.
	entry float64
	// floor is the least level of an account that is served. It follows each served account at a distance of one call.
	// So a rival that waits and cannot use its share, as at its own concurrency, saves nothing either.
	floor float64
	// weight is the sum of the weights of the active accounts.
	weight int
}

// stake is what a rival holds and asks for.
type stake struct {
	places int
	// weight is the number of shares that the rival gets. It is at least 1 while the rival is active.
	weight int
	waits  bool
}

func (s stake) active() bool { return s.waits || s.places > 0 }

// account has the time for which one rival has held places.
type account struct {
	stake
	// used is the rival's level at the time at: the seconds for which it has held places, divided by its weight.
	// The ledger can raise it; see ledger.entry and ledger.floor.
	used float64
	at   time.Time
	// began is the value of used when the rival last got a place.
	began float64
	// served is how often the rival has got places.
	served int
}

// usedAt returns the value of used at a time, given that the stake stays.
func (a *account) usedAt(now time.Time) float64 {
	if a.places == 0 {
		return a.used
	}
	return a.used + now.Sub(a.at).Seconds()*float64(a.places)/float64(a.weight)
}

// compare orders accounts of equal weight by the two rules. The passing of time does not change the result.
func (a *account) compare(other *account) int {
	if a.places != other.places {
		return cmp.Compare(a.places, other.places)
	}
	latest := a.at // the same for both directions, so that rounding cannot put each before the other
	if other.at.After(latest) {
		latest = other.at
	}
	return cmp.Compare(a.usedAt(latest), other.usedAt(latest))
}

// update charges an account for the time until now, and sets its stake.
func (l *ledger) update(a *account, next stake, now time.Time) {
	used := a.usedAt(now)
	if a.served == 1 && used > a.used {
		// Rivals that make one call each would all begin at the same level, and pass the others without end.
		l.entry += (used - a.used) * float64(a.weight) / float64(l.weight)
	}
	a.used = used
	a.at = now
	if next.waits && !a.waits {
		a.used = max(a.used, l.entry)
	}
	if a.active() {
		l.weight -= a.weight
	}
	a.stake = next
	if a.active() {
		l.weight += a.weight
	}
}

// serve notes that an account, which was just updated, has had its turn.
func (l *ledger) serve(a *account) {
	a.used = max(a.used, l.floor)
	l.floor = max(l.floor, a.began)
	l.entry = max(l.entry, a.used)
	a.began = a.used
	a.served++
}

// isSettled reports whether an account can be forgotten, because a new one would begin at the same level.
func (l *ledger) isSettled(a *account) bool { return !a.active() && a.used <= l.entry }
