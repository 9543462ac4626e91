package calls

import (
	"cmp"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Outlier detection: a callee's router counts the callee's consecutive failed calls, whichever routers they come from. When
// there are too many, it marks the callee as ejected in the cluster's registry. All routers then avoid the callee until the
// ejection ends.

// CalleeHealth is the outlier-detection state of one registration. The callee's session keeps it from the first failed call
// on. The zero value describes a callee that has not failed.
type CalleeHealth struct {
	mu       sync.Mutex
	failures int  // consecutive failed calls
	ejected  bool // true during an ejection
	// ejections is the exponent of the back-off that makes each ejection longer. It grows by one with each ejection, and
	// shrinks by one for each period of OutlierDetection.Base without an ejection.
	ejections int
	// readmittedAt is when the last ejection ended. answered is true if the callee has answered a call since then.
	readmittedAt time.Time
	answered     bool
	// endedEjections is incremented when an ejection ends. The outcomes of calls that were delivered before then are
	// ignored.
	endedEjections uint32
	// nextErrorIsListed is true if the failure about to be recorded is an error listed in outlierDetection.errors.
	nextErrorIsListed bool
	// unlistedFailures counts the consecutive failures that are not in outlierDetection.errors. It keeps counting during an ejection
	// for listed errors, since the callee may still get calls then.
	unlistedFailures int
	// unavailable is true if the callee's failures suffice to eject it even without counting the errors listed in
	// outlierDetection.errors.
	unavailable bool

	// publishMu serializes the writes of the ejection to the cluster's registry, so that no late write follows the
	// ejection's end. It is locked before mu. It guards ejectedUntil, the end time that was last written.
	publishMu    sync.Mutex
	ejectedUntil time.Time
}

// maxEjections caps the exponent of the back-off by which a callee that keeps failing is ejected for longer each time.
const maxEjections = 30

// Period returns the number of ejections that have ended. It must be read when a call is delivered, and passed with the
// call's outcome, so that outdated outcomes are ignored. h may be nil.
func (h *CalleeHealth) Period() uint32 {
	if h == nil {
		return 0
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.endedEjections
}

// Answered records that the callee has answered a call, with a result or an error of its own.
func (h *CalleeHealth) Answered(period uint32) {
	if h == nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if period == h.endedEjections {
		h.failures = 0
		h.unlistedFailures = 0
		h.answered = true
	}
}

// NoteListedError marks the failure that is recorded next as an error of outlierDetection.errors.
func (h *CalleeHealth) NoteListedError() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.nextErrorIsListed = true
}

// countUnlisted counts consecutive failures other than the errors that the user has listed in outlierDetection.errors; a
// listed error resets the count. It reports whether these failures alone now suffice to eject the callee. It must be called
// before recordFailure.
func (h *CalleeHealth) countUnlisted(period uint32, d *registry.OutlierDetection) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	listed := h.nextErrorIsListed
	h.nextErrorIsListed = false
	if period != h.endedEjections || h.unavailable {
		return false
	}
	if listed {
		h.unlistedFailures = 0
		return false
	}
	h.unlistedFailures++
	h.unavailable = h.unlistedFailures >= d.Failures || h.onProbation()
	return h.unavailable
}

// onProbation reports whether the callee has answered no call since its last ejection ended. h.mu must be held.
func (h *CalleeHealth) onProbation() bool { return !h.ejected && h.ejections > 0 && !h.answered }

// recordFailure records that the callee has failed a call. It returns for how long the callee must be ejected
// now, or 0.
func (h *CalleeHealth) recordFailure(period uint32, d *registry.OutlierDetection, now time.Time) time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.ejected || period != h.endedEjections {
		return 0
	}
	h.failures++
	onProbation := h.onProbation()
	if h.failures < d.Failures && !onProbation {
		return 0
	}
	if !onProbation { // each d.Base without an ejection lowers the back-off by one step
		h.ejections -= min(h.ejections, int(now.Sub(h.readmittedAt)/d.Base))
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
	h.readmittedAt = now
	h.endedEjections++
	h.unlistedFailures = 0
	h.unavailable = false
}

// publish writes to the callee's registry entry that it is ejected until the given time. A zero time ends the ejection.
func (h *CalleeHealth) publish(x *Router, callee registry.Record, until time.Time) {
	h.publishMu.Lock()
	defer h.publishMu.Unlock()
	h.ejectedUntil = until
	h.mu.Lock()
	callee.EjectedAsUnavailable = h.unavailable
	h.mu.Unlock()
	x.Eject(&callee, until)
}

// publishUnavailable writes to the callee's registry entry that it would be ejected even without outlierDetection.errors, if
// the callee is still ejected.
func (h *CalleeHealth) publishUnavailable(x *Router, callee registry.Record) {
	h.publishMu.Lock()
	defer h.publishMu.Unlock()
	if !h.ejectedUntil.IsZero() {
		callee.EjectedAsUnavailable = true
		x.Eject(&callee, h.ejectedUntil)
	}
}

// CallFailed records a failed call of a local callee, and ejects the callee after too many. See cluster.Realm.CallFailed.
func (rt *Router) CallFailed(h *CalleeHealth, period uint32, registration, session wamp.ID) {
	p, ok := rt.table.Procedures.Get(registration)
	if !ok {
		return
	}
	d := rt.table.Declaration(p.Key)
	if d == nil || d.Outliers == nil {
		return
	}
	var entry *registry.Entry
	p.Callees().EachLocal(session, func(e *registry.Entry) { entry = cmp.Or(entry, e) })
	if entry == nil {
		return
	}
	now := rt.clock.Now()
	e := p.Record(entry)
	unavailable := h.countUnlisted(period, d.Outliers)
	pause := h.recordFailure(period, d.Outliers, now)
	if pause == 0 {
		if unavailable { // the callee was ejected for errors in outlierDetection.errors, and is now unavailable too
			rt.clock.AfterFunc(0, func() { h.publishUnavailable(rt, e) })
		}
		return
	}
	readmit := func() {
		h.readmit(rt.clock.Now())
		h.publish(rt, e, time.Time{})
	}
	callee := CalleeOf(entry)
	until := now.Add(pause)
	rt.clock.AfterFunc(0, func() {
		h.publish(rt, e, until)
		// Start the timer that ends the ejection only after publishing the ejection. Otherwise, after a pause of the
		// process, the end could be published first, and the callee would stay ejected. The ejection also lasts until the
		// callee responds, since a silent callee would only fail more calls.
		rt.clock.AfterFunc(max(0, until.Sub(rt.clock.Now())), func() { callee.WhenResponsive(readmit) })
	})
}
