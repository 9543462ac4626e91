package servicetest

import (
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// addedProcedure is a procedure that only a later release of the application registers. No caller uses it.
	addedProcedure = "svc.x"
	// longestCall is how long a long call takes at most.
	longestCall = 3 * time.Second
	// lastStream is when open streams end by themselves. It is late enough for a stream that is open during the first steps to outlast
	// finishWithin.
	lastStream = Warmup + Busy + 2*time.Second
)

// addLongWorkAndReleases adds long calls, streams and an instance of another release to some scenarios.
func (s *Scenario) addLongWorkAndReleases(random *rand.Rand) {
	if random.IntN(4) != 0 {
		return
	}
	s.longWork = random.IntN(4) > 0
	// Add no other release with the policy single, where it would keep the other instances from registering a
	// procedure, or if the scenario edits invoke or optional.
	if s.first.invoke == "single" || s.editsInvoke || slices.ContainsFunc(s.steps, func(next step) bool { return next.what == "optional" }) {
		return
	}
	dropped := random.IntN(len(procedures))
	renamed := program{"renamed", append(slices.Delete(slices.Clone(procedures), dropped, dropped+1), addedProcedure)}
	extended := program{"extended", append(slices.Clone(procedures), addedProcedure)}
	switch {
	case random.IntN(2) == 0 && s.Kind != Edits: // the extended release takes over, which a scenario of kind Edits forbids
		s.programs = append(s.programs, extended)
	case s.excludesRenamedRelease():
		s.programs = append(s.programs, renamed)
	}
}

// addHandoverPolicies sets duringHandover in some scenarios with long work, if every declaration can have the field.
func (s *Scenario) addHandoverPolicies(random *rand.Rand) {
	if !s.longWork || s.mayDelete || s.editsInvoke || s.first.pool() || random.IntN(4) == 0 {
		return
	}
	s.duringHandover = map[string]string{}
	for _, uri := range procedures {
		s.duringHandover[uri] = pick(random, []string{"Wait", "Overlap", "End"})
	}
}

// isWaitedFor reports whether a handover waits for the open calls of a procedure before the next term begins.
func (s *Scenario) isWaitedFor(uri string) bool {
	return s.duringHandover[uri] != "Overlap" && s.duringHandover[uri] != "End"
}

// wasEndedByHandover reports whether a handover has canceled a call for a valid reason: the procedure has duringHandover: End, or
// the call is a stream that has outlasted finishWithin.
func (w *World) wasEndedByHandover(c *call, m *wamp.Message) bool {
	asDeclared := w.scenario.duringHandover[c.uri] == "End" && strings.Contains(outcome(m), "duringHandover")
	outlasted := c.stream && w.driver.Now()-c.sent >= overdue && strings.Contains(outcome(m), "finishWithin")
	return (asDeclared || outlasted) && m.URI == wamp.ErrCanceled
}

// excludesRenamedRelease reports whether routers must keep a release that has renamed a procedure from becoming active. Routers
// cannot do so if they forget which procedures the service has served, which happens if they all restart or if a pool has no
// election for a while. With the policy last, such a release also wins each tie, for example in a merge with the added procedure.
func (s *Scenario) excludesRenamedRelease() bool {
	endsElection := func(next step) bool {
		return slices.ContainsFunc(next.edited.homes, func(home string) bool { return !next.edited.elects(home) })
	}
	return s.Kind < Crashes && s.first.invoke != "last" && (s.hasStandbys() || !slices.ContainsFunc(s.steps, endsElection))
}

// keepStreaming keeps one stream open until the callers stop. It opens a new stream after the previous one has ended.
func (w *World) keepStreaming() {
	if w.driver.Now() >= w.lastCall {
		return
	}
	w.Stats["stream"]++
	c := &call{uri: pick(w.random, procedures), takes: w.lastCall + lastStream - Warmup - Busy - w.driver.Now(), stream: true}
	w.send(w.callers[0], c, func() { w.driver.After(between(w.random, 0, time.Second), w.keepStreaming) })
}

// leave calls wamp.service.leave once, and reports whether the answer has arrived.
func (i *instance) leave() bool {
	if !i.leaving {
		i.leaving = true
		i.call("wamp.service.leave", nil, nil, func(*wamp.Message) { i.hasLeft = true })
	}
	return i.hasLeft
}
