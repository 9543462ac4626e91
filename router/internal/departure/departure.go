// Package departure finds a moment at which a stopping router can close a session without failing a call.
//
// The session keeps its registrations until it is closed, so its procedures lack a callee only while the client reconnects.
// A busy session never becomes idle by itself. So the router makes attempts: it pauses the session's registrations until its
// invocations have ended, and holds its new calls until its open calls are answered. An attempt that takes too long is
// undone, and repeated later.
//
// A stream can keep a session open until the drain deadline. The session's registrations keep serving meanwhile, unless
// their calls are so long that the deadline would cut them off. Such calls wait for the client's next session.
//
// Calls that a client repeats at its next router keep their waiting time (ages.go).
package departure

import (
	"math/rand/v2"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// A stopping router makes a session idle by pausing new calls to its registrations. Once an invocation has been open for
	// longInvocationAge, the session's other registrations are resumed, since the invocation may be waiting for one of them.
	longInvocationAge = 500 * time.Millisecond
	// A stopping router pauses new calls to a registration so that its open invocations can end. If one of them has been
	// open for maxRegistrationPause, it is unlikely to end soon, so the registration is resumed.
	maxRegistrationPause = 3 * longInvocationAge
	// maxAttemptDuration limits how long a stopping router waits for the answers to a session's calls, in one attempt to
	// make the session idle. The first attempts are shorter.
	maxAttemptDuration = 2 * time.Second
	// minRetryDelay is the minimum time between two attempts to make the session idle.
	minRetryDelay = 1500 * time.Millisecond
	// FinalAttemptLead is how long before a stopping router's drain deadline a session stops getting new invocations. Idle
	// registrations with short calls keep serving longer if an open invocation may depend on a call to them.
	FinalAttemptLead = 2500 * time.Millisecond
)

// Session lets a stopping router observe and pause the work of a session that it wants to close.
type Session interface {
	// Open returns the number of the session's own unanswered calls, and the number of invocations that it has yet to
	// answer.
	Open() (calls, invocations int)
	// Workloads maps each of the session's registrations to its open and recent invocations.
	Workloads() map[wamp.ID]Workload
	// Pause pauses or resumes a registration. While it is paused, calls from other sessions wait instead of being delivered.
	Pause(registration wamp.ID, paused bool)
	// Hold sets whether the session's own new calls are held back. Held calls do not count as open.
	Hold(held bool)
}

// Workload describes the open and the recent invocations of one registration.
type Workload struct {
	Open    []wamp.ID // the ids of the open invocations
	Streams int       // how many open invocations have had a progressive result
	Limit   int       // the concurrency limit, or 0 for none
	Ended   uint32    // the number of invocations that have ended
	Latest  Durations
}

// SessionDrainer tracks the attempts to make one session idle, so that it can be closed. It is not safe for concurrent use.
type SessionDrainer struct {
	session        Session
	deadline       time.Time
	finalAttemptAt time.Time
	// retriesEnd is the time after which only the final attempt to make the session idle remains. It is earlier than
	// finalAttemptAt, so that the calls that earlier attempts held back are served in between.
	retriesEnd         time.Time
	clientRepeatsCalls bool

	registrations map[wamp.ID]*registration

	failedAttempts int // the number of failed attempts to make the session idle
	// attemptStart and attemptDeadline bound the current attempt to make the session idle. attemptStart is zero if there is
	// none.
	attemptStart, attemptDeadline time.Time
	nextAttemptAt                 time.Time // the earliest start of the next attempt to make the session idle
	nextPauseCheck                time.Time // when to decide again which registrations stay paused
}

// New returns a SessionDrainer that tries to make s idle before the deadline, partly by holding back its new calls. repeats
// is true if the client is known to repeat such calls after it reconnects. For other clients, the first attempt holds back
// no calls.
func New(s Session, now, deadline time.Time, repeats bool) *SessionDrainer {
	last := deadline.Add(-min(FinalAttemptLead, deadline.Sub(now)/2))
	retriesEnd := last.Add(-min(longInvocationAge, last.Sub(now)/10))
	return &SessionDrainer{session: s, deadline: deadline, finalAttemptAt: last, retriesEnd: retriesEnd, clientRepeatsCalls: repeats}
}

// Step advances the draining of the session, and reports whether the session can be closed. It then has no open call, gets
// no new invocations, and its new calls are held back. Call Step every few milliseconds.
func (d *SessionDrainer) Step(now time.Time) bool {
	long := d.observe(now)
	calls, invocations := d.session.Open()
	switch {
	case calls+invocations == 0:
		d.pauseAll()
		d.session.Hold(true)
		calls, invocations = d.session.Open()
		return calls+invocations == 0
	case !now.Before(d.finalAttemptAt):
		d.makeFinalAttempt(now, calls)
		d.session.Hold(invocations == 0)
	case long || now.Before(d.nextAttemptAt):
		d.resumeServing(now)
	default:
		d.continueAttempt(now, invocations)
	}
	return false
}

// observe refreshes d.registrations from the session, and reports whether any invocation has been open for longInvocationAge.
func (d *SessionDrainer) observe(now time.Time) (anyLong bool) {
	known := d.registrations
	d.registrations = map[wamp.ID]*registration{}
	for id, w := range d.session.Workloads() {
		r := known[id]
		if r == nil {
			r = &registration{}
			r.begin(w, now)
		}
		r.observe(w, now, d.finalAttemptAt)
		r.streams = w.Streams
		r.recentCallsShort = w.Latest.areShort()
		// Subtract longInvocationAge from the time until the drain deadline, because resumeServing may take that long to
		// pause the registration.
		r.recentCallsTooLong = w.Latest.likelyExceed(d.deadline.Sub(now) - longInvocationAge)
		d.registrations[id], anyLong = r, anyLong || r.oldestAge >= longInvocationAge
	}
	return anyLong
}

// resumeServing abandons the current attempt to make the session idle, and lets it make and receive calls again. A
// registration whose open invocations may end soon still gets no new calls, so that it can become idle. That choice is made
// only once per longInvocationAge: otherwise each registration would get new calls while the others finish, and they would
// never be idle together.
func (d *SessionDrainer) resumeServing(now time.Time) {
	d.attemptStart = time.Time{}
	d.session.Hold(false)
	if now.Before(d.nextPauseCheck) {
		return
	}
	d.nextPauseCheck = now.Add(longInvocationAge)
	for id, r := range d.registrations {
		d.pause(id, r.openCallsTooLong || r.recentCallsTooLong || r.paused && len(r.firstSeen) > 0 && r.oldestAge < maxRegistrationPause && !now.Before(d.nextAttemptAt))
	}
}

// continueAttempt begins or continues an attempt to make the session idle, and abandons the attempt when it times out.
func (d *SessionDrainer) continueAttempt(now time.Time, invocations int) {
	if d.attemptStart.IsZero() {
		// Add jitter, so that sessions that call each other do not begin and abandon their attempts at the same times.
		d.attemptStart, d.attemptDeadline = now, now.Add(min(longInvocationAge<<min(d.failedAttempts, 2), maxAttemptDuration)+longInvocationAge/2+rand.N(longInvocationAge/2))
	}
	if !now.Before(d.attemptDeadline) || !now.Before(d.retriesEnd) {
		d.failedAttempts++
		d.nextAttemptAt, d.nextPauseCheck = now.Add(minRetryDelay+rand.N(minRetryDelay)), now
		d.resumeServing(now)
		return
	}
	// An open invocation may call another procedure of this session, so idle registrations are paused later than busy ones.
	all := invocations == 0 || now.Sub(d.attemptStart) >= longInvocationAge/2
	for id, r := range d.registrations {
		d.pause(id, r.paused || r.recentCallsTooLong || len(r.firstSeen) > 0 || all)
	}
	// Open invocations may need to make calls, so calls are normally held only when no invocation is open. But a session
	// that keeps calling itself always has invocations, so every third attempt holds calls regardless.
	d.session.Hold(invocations == 0 && (d.clientRepeatsCalls || d.failedAttempts > 0) || d.failedAttempts%3 == 2)
}

// makeFinalAttempt pauses the registrations for the last attempt to make the session idle before the deadline. An open invocation may
// be waiting for an outgoing call whose callee calls back. While that is possible, idle registrations with short calls keep
// serving, until just before the deadline.
func (d *SessionDrainer) makeFinalAttempt(now time.Time, calls int) {
	mayAwaitCallback := false
	if calls > 0 && d.deadline.Sub(now) > longInvocationAge {
		for _, r := range d.registrations {
			mayAwaitCallback = mayAwaitCallback || len(r.firstSeen) > r.streams
		}
	}
	for id, r := range d.registrations {
		serves := mayAwaitCallback && r.recentCallsShort && len(r.firstSeen) == 0
		d.pause(id, !serves)
	}
}

func (d *SessionDrainer) pauseAll() {
	for id := range d.registrations {
		d.pause(id, true)
	}
}

func (d *SessionDrainer) pause(id wamp.ID, paused bool) {
	if r := d.registrations[id]; r.paused != paused {
		r.paused = paused
		d.session.Pause(id, paused)
	}
}
