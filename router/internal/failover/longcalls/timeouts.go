package longcalls

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
)

const (
	// timeoutRetention is how long the timeout of a call is remembered. It is forgotten within a further timeoutPeriod.
	timeoutRetention = backlog.Moment(time.Minute)
	timeoutPeriod    = timeoutRetention / 4
)

// timeouts tracks the shortest timeout of a registration's recent calls in a sliding window. Values are in milliseconds, and
// 0 means no timeout.
type timeouts struct {
	// periodBegan is the start of the timeoutPeriod that byPeriod[0] covers.
	periodBegan backlog.Moment
	// byPeriod holds the shortest timeout of each timeoutPeriod, newest first.
	byPeriod [timeoutRetention/timeoutPeriod + 1]uint32
	// last is the timeout of the latest call.
	last uint32
}

// add records the timeout of a call that begins.
//
// A call that has waited arrives with only the rest of its timeout. During a handover, the handover itself may have caused
// that wait by pausing calls. The shortened timeout would wrongly suggest that callers cannot survive another pause. So such
// a call keeps the recorded timeout from expiring, but does not lower it.
func (t *timeouts) add(now backlog.Moment, timeout uint32, duringHandover bool) {
	t.last = timeout
	if duringHandover && timeout != 0 {
		timeout = max(timeout, t.shortestInWindow())
	}
	elapsed := now - t.periodBegan
	if elapsed >= timeoutRetention+timeoutPeriod || t.periodBegan == 0 {
		clear(t.byPeriod[:])
		t.periodBegan = now
	}
	for now-t.periodBegan >= timeoutPeriod {
		copy(t.byPeriod[1:], t.byPeriod[:])
		t.byPeriod[0] = 0
		t.periodBegan += timeoutPeriod
	}
	t.byPeriod[0] = shorterTimeout(t.byPeriod[0], timeout)
}

// shortestInWindow returns the shortest timeout of all periods.
func (t *timeouts) shortestInWindow() (shortest uint32) {
	for _, timeout := range t.byPeriod {
		shortest = shorterTimeout(shortest, timeout)
	}
	return shortest
}

// shortest returns the shortest timeout of all periods and of the latest call.
func (t *timeouts) shortest() uint32 { return shorterTimeout(t.shortestInWindow(), t.last) }

func shorterTimeout(a, b uint32) uint32 {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}
