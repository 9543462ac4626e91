package servicetest

import (
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// RouterFault is a kind of fault that affects one router.
type RouterFault int

// These are the kinds of router faults. After a crash or an orderly restart, the router starts again.
const (
	RouterPauses RouterFault = iota
	RouterIsCutOff
	RouterCrashes
	RouterRestarts
)

const (
	// rejoinTime is how long routers may need after a fault to find each other and to merge their registrations.
	rejoinTime = 3 * time.Second
	// GracePeriod is how long an instance or a router may take to shut down gracefully.
	GracePeriod = 3 * time.Second
)

// disruption is a fault of a router. It lasts until the routers have found each other again.
type disruption struct {
	fault      RouterFault
	until      time.Duration
	isAtRouter func(Conn) bool
}

// disturbances lists the events that a round chooses from. Each function returns false if its event does not apply to the scenario.
// An event that is listed twice is twice as frequent.
var disturbances = []struct {
	name  string
	cause func(*RecoveryWorld) bool
}{
	{"list", func(w *RecoveryWorld) bool { return w.edit(func(m *manifest) { m.listsFuture = !m.listsFuture }) }},
	{"revoke", func(w *RecoveryWorld) bool { return w.edit(func(m *manifest) { m.revokes = !m.revokes }) }},
	{"exclusive", func(w *RecoveryWorld) bool {
		return !w.Scenario.first.pool() && w.edit(func(m *manifest) { m.main.exclusive = !m.main.exclusive })
	}},
	{"drain", (*RecoveryWorld).drain},
	{"rank", (*RecoveryWorld).editRanks},
	{"rank", (*RecoveryWorld).editRanks},
	{"visit", (*RecoveryWorld).visit},
	{"release", (*RecoveryWorld).release},
	{"hang", func(w *RecoveryWorld) bool { return w.Scenario.hasStandbys() && w.assignDefects(hangs) }},
	{"crash in calls", func(w *RecoveryWorld) bool { return !w.Scenario.first.pool() && w.assignDefects(crashesInCalls) }},
	{"crash", func(w *RecoveryWorld) bool { return w.assignDefects(crashesAtWork, crashesAtWork, crashesAnyTime) }},
	{"fail in job", func(w *RecoveryWorld) bool { return len(w.Scenario.jobs) > 0 && w.assignDefects(jobFails) }},
	{"repair", (*RecoveryWorld).repair},
	{"stream", (*RecoveryWorld).stream},
	{"stream", (*RecoveryWorld).stream},
	{"switchover", (*RecoveryWorld).switchOver},
	{"pause", func(w *RecoveryWorld) bool { return w.disrupt(RouterPauses) }},
	{"split", func(w *RecoveryWorld) bool { return w.disrupt(RouterIsCutOff) }},
	{"split", func(w *RecoveryWorld) bool { return w.disrupt(RouterIsCutOff) }},
	{"router crash", func(w *RecoveryWorld) bool { return w.disrupt(RouterCrashes) }},
	{"router restart", func(w *RecoveryWorld) bool { return w.disrupt(RouterRestarts) }},
}

func (w *RecoveryWorld) disturb() {
	for _, index := range w.random.Perm(len(disturbances)) {
		d := disturbances[index]
		if d.cause(w) {
			w.Stats[d.name]++
			w.driver.Logf("DISTURBANCE %s: %v", d.name, w)
			return
		}
	}
}

// someURI returns a procedure of either declaration.
func (w *RecoveryWorld) someURI() string { return pick(w.random, w.Scenario.programs[0].uris) }

// expendable returns all programs but the healthy one.
func (w *RecoveryWorld) expendable() []program {
	return slices.DeleteFunc(slices.Clone(w.Scenario.programs), func(p program) bool { return p.name == w.healthy })
}

// drain edits which instance is drained, possibly to none. It does not apply to the policy single, which has no standby to take over.
func (w *RecoveryWorld) drain() bool {
	return w.Scenario.first.invoke != "single" && w.edit(func(m *manifest) {
		m.settingsOf(w.someURI()).drained = pick(w.random, append(w.expendable(), program{})).name
	})
}

// editRanks changes failover.prefer, or the share of a pool's canary, in both declarations.
func (w *RecoveryWorld) editRanks() bool {
	return w.edit(func(*manifest) {
		for _, s := range w.services {
			s.percent = pick(w.random, []int{5, 20, 30, 80})
			if w.Scenario.hasStandbys() && s.home != plainProcedure {
				s.prefer = pick(w.random, preferences)
			}
		}
	})
}

// visit starts a session of another role that registers one procedure and soon disconnects.
func (w *RecoveryWorld) visit() bool {
	uri := pick(w.random, []string{mainURI, debugURI})
	if len(w.visited) > 1 || w.wasDisrupted(w.driver.Now()) || (uri == debugURI && !w.byPrefix) || w.Scenario.first.invoke == "single" {
		return false
	}
	w.visited = append(w.visited, uri)
	visitor := w.start(program{fmt.Sprint("visitor-", len(w.visited)), []string{uri}}, process{})
	stay := between(w.random, 0, 2*time.Second)
	w.disturbFor(stay)
	w.driver.After(stay, visitor.crash)
	return true
}

// release stops an instance gracefully, and starts another release in its place.
func (w *RecoveryWorld) release() bool {
	m := w.latest[pick(w.random, w.expendable()).name]
	if !m.open || !w.byPrefix || w.Scenario.first.invoke == "single" {
		return false
	}
	m.next = pick(w.random, [][]string{firstRelease, extendedRelease, extendedRelease, renamedRelease})
	m.stop()
	m.after(GracePeriod, m.crash)
	w.disturbFor(GracePeriod)
	return true
}

// assignDefects assigns one of the given defects to most programs, but never to the healthy one.
func (w *RecoveryWorld) assignDefects(defects ...defect) (applies bool) {
	for _, p := range w.expendable() {
		if w.random.IntN(6) > 0 {
			w.defects[p.name] = pick(w.random, defects)
			applies = true
		}
	}
	return applies
}

func (w *RecoveryWorld) repair() bool {
	applies := len(w.defects) > 0
	clear(w.defects)
	return applies
}

// stream opens an endless stream, and opens it again whenever it ends.
func (w *RecoveryWorld) stream() bool {
	uri := w.someURI()
	// Open no stream with outlier detection, where its timeout would count as a failure of the healthy instance.
	if w.declared.settingsOf(uri).ejection > 0 {
		return false
	}
	var open func()
	open = func() {
		w.probes[uri].streamedAt = w.driver.Now()
		w.world.send(w.world.callers[0], &call{uri: uri, takes: 24 * time.Hour, stream: true}, func() { w.driver.After(retryAfter, open) })
	}
	open()
	return true
}

// switchover is a switchover of uri that may be running until a time. That time is judge.Forever while it has no answer.
type switchover struct {
	uri              string
	orderedAt, until time.Duration
}

// switchoversOf returns the switchovers that may have moved s since a time. That of a WampProcedure moves the main service too.
func (w *RecoveryWorld) switchoversOf(s *service, since time.Duration) []*switchover {
	return slices.DeleteFunc(slices.Clone(w.switchovers), func(o *switchover) bool {
		named := w.serviceOf(o.uri)
		return o.until <= since || (named != s && slices.Contains(serviceNames, named.home))
	})
}

func (w *RecoveryWorld) switchOver() bool {
	if !w.Scenario.hasStandbys() {
		return false
	}
	o := &switchover{uri: w.someURI(), orderedAt: w.driver.Now(), until: judge.Forever}
	w.switchovers = append(w.switchovers, o)
	w.world.switchOver(o.uri, map[string]any{"force": w.random.IntN(2) == 0}, func(m *wamp.Message) {
		o.until = w.driver.Now()
		if m == nil || m.URI == wamp.ErrUnavailable { // the outcome is unknown, so the switchover may go on
			o.until += w.handoverTime()
		} else if m.Type == wamp.Result {
			w.noteSuccessor(o, successorIn(m))
		}
	})
	return true
}

// noteSuccessor records the instance that a switchover has made active, which may end before it gets any work.
func (w *RecoveryWorld) noteSuccessor(o *switchover, name string) {
	s := w.serviceOf(o.uri)
	for _, m := range w.members {
		if m.name+m.suffix == name && (m.open || m.endedAt > w.driver.Now()-inTransit) {
			s.possiblyElected = append(s.possiblyElected, m)
		}
	}
}

// disrupt causes a fault of one router, if no earlier fault is still in effect. In a cluster of one router, only a pause applies.
func (w *RecoveryWorld) disrupt(fault RouterFault) bool {
	if w.wasDisrupted(w.driver.Now()) || (w.Replicas == 1 && fault != RouterPauses) {
		return false
	}
	d := between(w.random, 300*time.Millisecond, 4*time.Second)
	isAtRouter := w.driver.Disrupt(fault, d)
	if fault == RouterRestarts {
		d += GracePeriod
	}
	w.disruptions = append(w.disruptions, disruption{fault, w.driver.Now() + d + rejoinTime, isAtRouter})
	w.disturbFor(d + rejoinTime)
	return true
}

// wasDisrupted reports whether a router has had a fault since a time.
func (w *RecoveryWorld) wasDisrupted(since time.Duration) bool {
	return len(w.disruptions) > 0 && w.disruptions[len(w.disruptions)-1].until > since
}

// wasAffected reports whether the router of m has had one of the given faults since the given time. With two routers and
// partitionPolicy: Majority, any fault ends the majority, so each fault counts as a split for both routers.
func (w *RecoveryWorld) wasAffected(m *member, since time.Duration, faults ...RouterFault) bool {
	return slices.ContainsFunc(w.disruptions, func(d disruption) bool {
		losesMajority := w.Scenario.Majority && w.Replicas == 2 && slices.Contains(faults, RouterIsCutOff)
		return d.until > since && (losesMajority || (slices.Contains(faults, d.fault) && d.isAtRouter(m.conn)))
	})
}
