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
	// listed reports that the next failure is an error of outlierDetection.errors.
	listed bool
	// unlisted counts the other failures in a row. It goes on during an ejection for listed errors, which calls may ignore.
	unlisted int
	// unavailable is registry.Entry.EjectedAsUnavailable.
	unavailable bool

	// publishing is held while the ejection is written to the list, so that no change follows its end. It precedes mu, and
	// guards until, which is the end that was written last.
	publishing sync.Mutex
	until      time.Time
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
		h.unlisted = 0
		h.answered = true
	}
}

// NoteListedError marks the failure that is recorded next as an error of outlierDetection.errors.
func (h *CalleeHealth) NoteListedError() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.listed = true
}

// countUnlisted must precede fail. It reports whether this failure would eject the callee without outlierDetection.errors.
func (h *CalleeHealth) countUnlisted(period uint32, d *registry.OutlierDetection) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	listed := h.listed
	h.listed = false
	if period != h.period || h.unavailable {
		return false
	}
	if listed {
		h.unlisted = 0
		return false
	}
	h.unlisted++
	h.unavailable = h.unlisted >= d.Failures || h.onProbation()
	return h.unavailable
}

// onProbation reports whether the callee has answered no call since its last ejection ended. h.mu must be held.
func (h *CalleeHealth) onProbation() bool { return !h.ejected && h.ejections > 0 && !h.answered }

// fail records that the callee has failed a call. It returns for how long the callee must be ejected
// now, or 0.
func (h *CalleeHealth) fail(period uint32, d *registry.OutlierDetection, now time.Time) time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.ejected || period != h.period {
		return 0
	}
	h.failures++
	onProbation := h.onProbation()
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
	h.unlisted = 0
	h.unavailable = false
}

// publish writes the ejection of a callee to the list. A zero time ends it.
func (h *CalleeHealth) publish(x *Router, callee registry.Record, until time.Time) {
	h.publishing.Lock()
	defer h.publishing.Unlock()
	h.until = until
	h.mu.Lock()
	callee.EjectedAsUnavailable = h.unavailable
	h.mu.Unlock()
	x.Eject(&callee, until)
}

// publishUnavailable adds EjectedAsUnavailable to the ejection in the list, if there is one.
func (h *CalleeHealth) publishUnavailable(x *Router, callee registry.Record) {
	h.publishing.Lock()
	defer h.publishing.Unlock()
	if !h.until.IsZero() {
		callee.EjectedAsUnavailable = true
		x.Eject(&callee, h.until)
	}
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
	e := p.Record(entry)
	unavailable := h.countUnlisted(period, d.Outliers)
	pause := h.fail(period, d.Outliers, now)
	if pause == 0 {
		if unavailable { // it was ejected for listed errors before
			x.clock.AfterFunc(0, func() { h.publishUnavailable(x, e) })
		}
		return
	}
	readmit := func() {
		h.readmit(x.clock.Now())
		h.publish(x, e, time.Time{})
	}
	callee := sessionOf(entry)
	until := now.Add(pause)
	x.clock.AfterFunc(0, func() {
		h.publish(x, e, until)
		// This timer is set only now. Timers that are both due, as after a pause of the process, run in any order, and
		// the callee would stay ejected. A callee that is still silent would only fail further calls.
		x.clock.AfterFunc(max(0, until.Sub(x.clock.Now())), func() { callee.WhenResponsive(readmit) })
	})
}
