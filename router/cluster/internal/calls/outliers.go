package calls

import (
	"cmp"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Outlier detection: the router of a callee counts the calls that it fails in a row, whichever
// routers they come from. When there are too many, it records in its list that the callee is ejected.
// Calls avoid the callee at every router until the ejection ends.

// CalleeHealth is the record of one registration of a callee. The callee keeps it, from the first
// call that failed. The zero value is that of a callee that has not failed.
type CalleeHealth struct {
	mu       sync.Mutex
	failures int  // in a row
	ejected  bool // at the moment
	// ejections is how often it was ejected, less one for each Base in which it worked.
	ejections int
	// back is when it got calls again after an ejection, and answered whether it has answered one
	// since.
	back     time.Time
	answered bool
	// period changes when it gets calls again. Calls that it received before do not count then.
	period uint32
}

// maxEjections bounds the exponent of the ejection time.
const maxEjections = 30

// Period returns the value to pass with the outcome of a call that is delivered now.
func (h *CalleeHealth) Period() uint32 {
	if h == nil {
		return 0
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.period
}

// Answered records that the callee has answered a call, with a result or an error of its own.
func (h *CalleeHealth) Answered(period uint32) {
	if h == nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if period == h.period {
		h.failures = 0
		h.answered = true
	}
}

// fail records that the callee has failed a call. It returns for how long the callee must be ejected
// now, or 0.
func (h *CalleeHealth) fail(period uint32, d *registry.OutlierDetection, now time.Time) time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.ejected || period != h.period {
		return 0
	}
	h.failures++
	onProbation := h.ejections > 0 && !h.answered
	if h.failures < d.Failures && !onProbation {
		return 0
	}
	if !onProbation { // each Base in which it worked makes up for one ejection
		h.ejections -= min(h.ejections, int(now.Sub(h.back)/d.Base))
	}
	pause := d.Base
	for range h.ejections {
		pause = min(2*pause, max(d.Base, d.Most))
	}
	h.ejections = min(h.ejections+1, maxEjections)
	h.ejected = true
	h.failures = 0
	return pause
}

// readmit ends an ejection.
func (h *CalleeHealth) readmit(now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.ejected = false
	h.answered = false
	h.back = now
	h.period++
}

// CallFailed implements cluster.Realm.CallFailed, which has the contract.
func (x *Router) CallFailed(h *CalleeHealth, period uint32, registration, session wamp.ID) {
	p, ok := x.table.Procedures.Get(registration)
	if !ok {
		return
	}
	d := x.table.Declaration(p.Key)
	if d == nil || d.Outliers == nil {
		return
	}
	var entry *registry.Entry
	p.Callees().EachLocal(session, func(e *registry.Entry) { entry = cmp.Or(entry, e) })
	if entry == nil {
		return
	}
	now := x.clock.Now()
	pause := h.fail(period, d.Outliers, now)
	if pause == 0 {
		return
	}
	e := p.Record(entry)
	readmit := func() {
		h.readmit(x.clock.Now())
		x.Eject(&e, time.Time{})
	}
	callee := sessionOf(entry)
	until := now.Add(pause)
	x.clock.AfterFunc(0, func() {
		x.Eject(&e, until)
		// This timer is set only now. Timers that are both due, as after a pause of the process, run in any order, and
		// the callee would stay ejected. A callee that is still silent would only fail further calls.
		x.clock.AfterFunc(max(0, until.Sub(x.clock.Now())), func() { callee.WhenResponsive(readmit) })
	})
}
