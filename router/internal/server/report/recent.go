package report

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/dealer"
)

// The recent calls of a procedure are those of the last shortWindow. If these are fewer than enoughCalls, the
// window reaches further back, up to longWindow. So a busy procedure recovers soon, and the failures of one
// that is rarely called are still seen.
const (
	shortWindow = time.Minute
	longWindow  = 5 * time.Minute
	enoughCalls = 20
)

// totals are the calls of a procedure since counting began.
type totals struct{ all, errors, timeouts, lost, unserved, late uint64 }

func totalsOf(f *dealer.Figures) totals {
	ended, late := f.Ended()
	t := totals{
		errors:   ended[dealer.Failed],
		timeouts: ended[dealer.TimedOut],
		lost:     ended[dealer.Lost],
		unserved: ended[dealer.NoCallee] + ended[dealer.Unavailable],
		late:     late,
	}
	for _, n := range ended {
		t.all += n
	}
	return t
}

// callWindow has the totals of a procedure at earlier times. The zero value is that of a new procedure.
type callWindow struct {
	// before are the totals at the beginning of the window.
	before totals
	// samples are later totals, the oldest first. Each differs from the one before it.
	samples []sample
}

type sample struct {
	at time.Time
	totals
}

// add records the totals at a time, and moves the beginning of the window.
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
		if age < shortWindow || age < longWindow && callsSince < enoughCalls {
			return
		}
		w.before = w.samples[0].totals
		w.samples = w.samples[1:]
	}
}

// recent returns the calls from the beginning of the window to the current totals.
func (w *callWindow) recent(router string, current totals) *view.CallCounts {
	return &view.CallCounts{
		Routers:  []string{router},
		All:      current.all - w.before.all,
		Errors:   current.errors - w.before.errors,
		Timeouts: current.timeouts - w.before.timeouts,
		Lost:     current.lost - w.before.lost,
		Unserved: current.unserved - w.before.unserved,
		Late:     current.late - w.before.late,
	}
}
