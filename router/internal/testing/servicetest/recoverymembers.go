package servicetest

import (
	"cmp"
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
)

// defect is the way in which a program fails repeatedly.
type defect string

const (
	hangs          defect = "hangs"
	crashesInCalls defect = "crashes in each call"
	crashesAtWork  defect = "crashes at work"
	crashesAnyTime defect = "crashes at any time"
	jobFails       defect = "job fails"
)

// awaitedFailures is the number of failures for which a scenario extends its rounds. It is enough for failbackAfter to double twice,
// and for a job to pass through two workers.
const awaitedFailures = 6

// process holds the state that an instance keeps when it reconnects.
type process struct {
	// suffix follows the name of the program in the instance name.
	suffix    string
	startedAt time.Duration
	// next has the procedures of the program after its next restart, or is nil if it does not restart.
	next []string
}

// member is one session of an instance in a Recovery, with the observations that the checks need.
type member struct {
	*instance
	process
	// endedAt is when the session ended, and hungAt when it last left a call unanswered. Each is 0 until then.
	joinedAt, endedAt, hungAt time.Duration
	// crashed is true if the process has ended without unregistering. failureScheduled is true if a failure is scheduled.
	crashed, failureScheduled bool
	// hadToYield is true if the session was last replaced for a failure of its own, and not by a failback or a drain.
	hadToYield bool
}

// start connects a process of a program. For a newly started process, only running.next is set.
func (w *RecoveryWorld) start(p program, running process) *member {
	m := &member{instance: w.world.newInstance(p), process: running}
	m.startedAt = cmp.Or(m.startedAt, w.driver.Now())
	if w.renames && p.name != w.healthy {
		m.suffix = cmp.Or(m.suffix, fmt.Sprint("-pid", m.number))
	}
	m.login = w.logins[p.name]
	m.confirmsInterrupts = true
	m.joined = func() {
		m.joinedAt = w.driver.Now()
		w.members = append(w.members, m)
		m.start()
	}
	m.begins = func(work *judge.Work) bool { return w.begin(m, work) }
	m.ended = func() { w.restart(m) }
	w.latest[p.name] = m
	m.connect(p.name + m.suffix)
	return m
}

// restart starts the program of m again, or reconnects it if a router has ended the session.
func (w *RecoveryWorld) restart(m *member) {
	m.endedAt = w.driver.Now()
	w.noteEnd(m)
	m.endWork()
	next := process{next: m.next}
	// During a router fault, treat the new session as the same process. A router that is cut off cannot tell a restart
	// from a reconnect.
	if w.wasDisrupted(m.endedAt) && !w.renames {
		next = m.process
	}
	switch {
	case m.next == nil:
	case m.crashed || m.stopping:
		w.driver.After(between(w.random, 0, w.restartsWithin), func() { w.start(program{m.name, m.next}, next) })
	default:
		w.driver.After(between(w.random, 0, reconnectWithin), func() { w.start(m.program, m.process) })
	}
}

func (m *member) crash() {
	m.w.driver.Logf("CRASH of %v", m)
	m.crashed = true
	m.close()
}

// job returns the job of m if it runs, or nil.
func (m *member) job() *job {
	if !m.open || len(m.jobs) == 0 || !m.jobs[0].runs() {
		return nil
	}
	return m.jobs[0]
}

// begin records a call or a running job of m, and triggers the defect of m. It reports whether the call stays unanswered. The calls
// of a pool go to all instances, so begin ignores them.
func (w *RecoveryWorld) begin(m *member, work *judge.Work) bool {
	if w.Scenario.first.pool() && !work.Job {
		return false
	}
	w.noteWork(m, work)
	switch d := w.defects[m.name]; {
	case d == crashesAtWork:
		w.scheduleFailure(m, w.failsWithin, m.crash)
	case d == jobFails && work.Job:
		w.scheduleFailure(m, w.failsWithin, func() { w.failJob(m) })
	case d == crashesInCalls && !work.Job && work.Procedure == mainURI:
		m.after(between(w.random, 0, time.Second), m.crash)
		w.extendDeadlines(time.Second)
		return true
	case d == hangs && !work.Job && w.declared.settingsOf(work.Procedure).ejection > 0:
		m.hungAt = w.driver.Now()
		w.extendDeadlines(hangTimeout + w.finishWithin())
		return true
	}
	return false
}

// scheduleFailure schedules a failure of m within the given time, if none is scheduled yet. A repair cancels the failure.
func (w *RecoveryWorld) scheduleFailure(m *member, within time.Duration, fail func()) {
	if m.failureScheduled {
		return
	}
	m.failureScheduled = true
	delay := between(w.random, 0, within)
	w.Stats["failure"]++
	if w.Stats["failure"] <= awaitedFailures { // Extend the round, to leave time for the takeover and for a failback.
		s := w.declared.main
		w.restsUntil = max(w.restsUntil, w.driver.Now()+delay+s.leaseDuration+min(2*s.failbackAfter, 5*time.Second)+slack)
	}
	m.after(delay, func() {
		m.failureScheduled = false
		if w.defects[m.name] != "" {
			fail()
		}
	})
}

func (w *RecoveryWorld) failJob(m *member) {
	j := m.job()
	if j != nil {
		s := w.serviceOf(j.uri)
		s.jobDue = max(s.jobDue, w.driver.Now()+j.fail())
	}
}

// watchMembers records the running jobs as work, and schedules the crashes of programs with the defect crashesAnyTime.
func (w *RecoveryWorld) watchMembers() {
	for _, p := range w.Scenario.programs {
		m := w.latest[p.name]
		if j := m.job(); j != nil {
			w.begin(m, j.work)
		}
		if m.open && w.defects[p.name] == crashesAnyTime {
			w.scheduleFailure(m, 2*w.declared.main.leaseDuration+w.failsWithin, m.crash)
		}
		if m.open && m.stopping {
			w.extendDeadlines(0)
		}
	}
}
