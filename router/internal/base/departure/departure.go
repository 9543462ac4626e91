// Package departure finds a moment at which a session can be sent away without failing a call.
//
// The session keeps its registrations until then, so its procedures lack a callee only while the client
// connects again. A busy session is never idle by itself. So in an attempt its registrations are paused
// until its invocations have ended, and its new calls are held until the open ones are answered. An
// attempt that takes too long is undone, and repeated later.
//
// A stream can keep a session until the deadline. Its registrations serve on meanwhile, except those whose
// calls are so long that the deadline would cut them. Such calls wait for the next session.
package departure

import (
	"math/rand/v2"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// blockingAge is the age from which on an invocation keeps no other registration paused. It may be
	// waiting for one of them.
	blockingAge = 500 * time.Millisecond
	// maxOwnPause is the age from which on it does not keep its own registration paused either.
	maxOwnPause = 3 * blockingAge
	// maxAttempt bounds the wait for the session's own calls. The first attempts are shorter.
	maxAttempt = 2 * time.Second
	// rest is the least time between two attempts.
	rest = 1500 * time.Millisecond
	// LastAttempt is how long before the deadline the session gets no more work, other than calls back: see finish.
	LastAttempt = 2500 * time.Millisecond
)

// Session is a session that is to end.
type Session interface {
	// Open returns the number of its calls without an answer, and of the invocations that it has to answer.
	Open() (calls, invocations int)
	// Workloads returns the work of each registration.
	Workloads() map[wamp.ID]Workload
	// Pause sets whether calls of other sessions to a registration wait.
	Pause(registration wamp.ID, paused bool)
	// Hold sets whether its new calls wait. They do not count as open.
	Hold(held bool)
}

// Workload is the work of a registration.
type Workload struct {
	Open    []wamp.ID // invocations
	Streams int       // how many of them have had a progressive result
	Limit   int       // of open invocations; 0 is none
	Ended   uint32    // counts invocations
	Latest  Durations
}

// Departure is the state of one session. It is not safe for concurrent use.
type Departure struct {
	session  Session
	deadline time.Time
	last     time.Time
	// lastRest is when earlier attempts end at the latest, so that waiting calls are served before the last one.
	lastRest time.Time
	repeats  bool

	registrations map[wamp.ID]*registration

	failed         int       // attempts
	attempt, until time.Time // zero outside of an attempt
	next           time.Time // of the next attempt
	review         time.Time // see serve
}

// New begins a departure. repeats is whether the client is known to repeat the calls that were held. For
// other clients the first attempt holds none.
func New(s Session, now, deadline time.Time, repeats bool) *Departure {
	last := deadline.Add(-min(LastAttempt, deadline.Sub(now)/2))
	lastRest := last.Add(-min(blockingAge, last.Sub(now)/10))
	return &Departure{session: s, deadline: deadline, last: last, lastRest: lastRest, repeats: repeats}
}

// Step is called every few milliseconds until it reports true. Then the session has no open call, all
// its registrations are paused and its new calls are held.
func (d *Departure) Step(now time.Time) bool {
	long := d.observe(now)
	calls, invocations := d.session.Open()
	switch {
	case calls+invocations == 0:
		d.pauseAll()
		d.session.Hold(true)
		calls, invocations = d.session.Open()
		return calls+invocations == 0
	case !now.Before(d.last):
		d.finish(now, calls)
		d.session.Hold(invocations == 0)
	case long || now.Before(d.next):
		d.serve(now)
	default:
		d.try(now, invocations)
	}
	return false
}

// observe updates the registrations, and reports whether an invocation is long.
func (d *Departure) observe(now time.Time) (anyLong bool) {
	known := d.registrations
	d.registrations = map[wamp.ID]*registration{}
	for id, w := range d.session.Workloads() {
		r := known[id]
		if r == nil {
			r = &registration{}
			r.begin(w, now)
		}
		r.observe(w, now, d.last)
		r.streams = w.Streams
		r.short = w.Latest.areShort()
		r.late = w.Latest.outlast(d.deadline.Sub(now) - blockingAge) // serve reviews the pauses only that often
		d.registrations[id], anyLong = r, anyLong || r.oldest >= blockingAge
	}
	return anyLong
}

// serve undoes an attempt. A registration whose invocations may end soon stays paused, so that those
// are its last ones. That is reviewed only now and then: otherwise each would get new calls while the
// others finish.
func (d *Departure) serve(now time.Time) {
	d.attempt = time.Time{}
	d.session.Hold(false)
	if now.Before(d.review) {
		return
	}
	d.review = now.Add(blockingAge)
	for id, r := range d.registrations {
		d.pause(id, r.slow || r.late || r.paused && len(r.seen) > 0 && r.oldest < maxOwnPause && !now.Before(d.next))
	}
}

// try begins or continues an attempt.
func (d *Departure) try(now time.Time, invocations int) {
	if d.attempt.IsZero() {
		// Sessions that call each other must not try and give up at the same times.
		d.attempt, d.until = now, now.Add(min(blockingAge<<min(d.failed, 2), maxAttempt)+blockingAge/2+rand.N(blockingAge/2))
	}
	if !now.Before(d.until) || !now.Before(d.lastRest) {
		d.failed++
		d.next, d.review = now.Add(rest+rand.N(rest)), now
		d.serve(now)
		return
	}
	// Open invocations may need the registrations that are idle, so these are paused later.
	all := invocations == 0 || now.Sub(d.attempt) >= blockingAge/2
	for id, r := range d.registrations {
		d.pause(id, r.paused || r.late || len(r.seen) > 0 || all)
	}
	// They may also need further calls. But a session that keeps calling itself always has invocations.
	d.session.Hold(invocations == 0 && (d.repeats || d.failed > 0) || d.failed%3 == 2)
}

// finish pauses the registrations for the last attempt. An invocation may wait for a call of its own, whose callee calls
// back. While that is possible, idle registrations with short calls serve on, except at the very end.
func (d *Departure) finish(now time.Time, calls int) {
	mayAwaitCallback := false
	if calls > 0 && d.deadline.Sub(now) > blockingAge {
		for _, r := range d.registrations {
			mayAwaitCallback = mayAwaitCallback || len(r.seen) > r.streams
		}
	}
	for id, r := range d.registrations {
		serves := mayAwaitCallback && r.short && len(r.seen) == 0
		d.pause(id, !serves)
	}
}

func (d *Departure) pauseAll() {
	for id := range d.registrations {
		d.pause(id, true)
	}
}

func (d *Departure) pause(id wamp.ID, paused bool) {
	if r := d.registrations[id]; r.paused != paused {
		r.paused = paused
		d.session.Pause(id, paused)
	}
}
