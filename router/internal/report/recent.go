package report

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/calllog"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
)

// A procedure's health is evaluated over the calls of the last shortWindow. If these are fewer than minWindowCalls, the window
// reaches further back, up to longWindow. So a busy procedure is soon reported as recovered, and the failures of a rarely
// called procedure are still seen.
const (
	shortWindow    = time.Minute
	longWindow     = 5 * time.Minute
	minWindowCalls = 20
)

// totals holds the cumulative numbers of a procedure's calls, by outcome. Calls of unknown URIs and calls that were never
// allowed are not included in the field all, because any client can make them. Each field is a sum of counters, so it never
// decreases.
type totals struct {
	all uint64
	// The numbers of failed calls, by cause.
	runtimeErrors, timeouts, givenUp, lost, refused, noCallee, denied uint64
	// applicationErrors counts the calls that the callee answered with an application's error. late counts the calls that
	// took longer than latencyTarget, and slow the late calls that had a result.
	applicationErrors, late, slow uint64
	// unknown counts the calls of unknown URIs. If they waited for a callee, late may include them.
	unknown uint64
	// retried counts the refusals that callers retry.
	retried uint64
}

func totalsOf(f *dealer.Figures) totals {
	ended, late := f.Ended()
	causes := f.Causes()
	t := totals{
		runtimeErrors:     causes[calllog.RuntimeError],
		timeouts:          causes[calllog.TimedOut],
		givenUp:           causes[calllog.GivenUp],
		lost:              causes[calllog.Lost],
		refused:           causes[calllog.Refused],
		noCallee:          causes[calllog.NoCallee] + causes[calllog.NoMajority],
		retried:           f.Retried(),
		denied:            causes[calllog.PermissionRemoved],
		applicationErrors: causes[calllog.ApplicationError],
		late:              late,
		slow:              causes[calllog.Slow],
		unknown:           causes[calllog.UnknownURI],
	}
	t.all = ended[dealer.OK] + ended[dealer.Canceled] + t.applicationErrors + t.failed() - t.givenUp
	return t
}

func (t *totals) failed() uint64 {
	return t.runtimeErrors + t.timeouts + t.givenUp + t.lost + t.refused + t.noCallee + t.denied
}

// since returns how much each counter has grown from the earlier sample to t.
func (t totals) since(before *totals) totals {
	t.all -= before.all
	t.runtimeErrors -= before.runtimeErrors
	t.timeouts -= before.timeouts
	t.givenUp -= before.givenUp
	t.lost -= before.lost
	t.refused -= before.refused
	t.noCallee -= before.noCallee
	t.denied -= before.denied
	t.applicationErrors -= before.applicationErrors
	t.late -= before.late
	t.slow -= before.slow
	t.unknown -= before.unknown
	t.retried -= before.retried
	return t
}

// callWindow is a sliding window over the call counters of a procedure. The zero value suits a procedure without calls.
type callWindow struct {
	// before holds the call counters at the beginning of the window.
	before totals
	// samples holds the call counters at later times, the oldest first. Consecutive samples differ.
	samples []sample
	// answeredElsewhere is the time of the latest failure since which a caller at another router is known to have been answered.
	answeredElsewhere time.Time
}

type sample struct {
	at time.Time
	totals
}

// add records the current call counters, and slides the beginning of the window forward.
func (w *callWindow) add(now time.Time, current totals) {
	last := w.before
	if len(w.samples) > 0 {
		last = w.samples[len(w.samples)-1].totals
	}
	if current != last {
		w.samples = append(w.samples, sample{now, current})
	}
	for len(w.samples) > 0 {
		age := now.Sub(w.samples[0].at)
		callsSince := current.all - w.samples[0].all
		if age < shortWindow || age < longWindow && callsSince < minWindowCalls {
			return
		}
		w.before = w.samples[0].totals
		w.samples = w.samples[1:]
	}
}

// recent returns the numbers of calls within the window: current minus the counters at the window's beginning.
func (w *callWindow) recent(router string, current totals) *view.CallCounts {
	t := current.since(&w.before)
	return &view.CallCounts{
		Routers:           []string{router},
		All:               t.all,
		Errors:            t.runtimeErrors + t.applicationErrors,
		ApplicationErrors: t.applicationErrors,
		Timeouts:          t.timeouts + t.givenUp,
		GivenUp:           t.givenUp,
		Lost:              t.lost,
		Refused:           t.refused,
		Unserved:          t.noCallee,
		Retried:           t.retried > 0,
		Late:              max(t.late-min(t.late, t.unknown), min(t.late, t.slow)),
	}
}
