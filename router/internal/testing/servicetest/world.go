package servicetest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Driver provides the cluster and the clock for a World. It runs the scheduled functions and the methods of the World one at a time.
type Driver interface {
	Now() time.Duration
	After(d time.Duration, f func())
	// Connect begins a session at a ready router, or reports false. The session of a caller, whose instance is
	// empty, must be at a router that no orderly restart ends.
	Connect(instance string, client Client) (Conn, bool)
	// Declare delivers documents to each router at a separate time within lag. It skips a router that has newer documents by then. It
	// calls loaded when no router has older documents.
	Declare(documents string, lag time.Duration, loaded func())
	Logf(format string, args ...any)
	Failf(format string, args ...any)
}

// Conn is the connection of a client. Messages are in MessagePack.
type Conn interface {
	Send(m *wamp.Message)
	// Close drops the connection.
	Close()
}

// Client receives the messages of a Conn, beginning with WELCOME.
type Client interface {
	Receive(m *wamp.Message)
	// Ended reports that the session or its connection has ended.
	Ended()
	Login() Login
}

// Login describes how a client joins. It is zero unless the client belongs to a Recovery.
type Login struct {
	// Role replaces the anonymous role, unless it is empty.
	Role string
	// LacksInterrupt is true if the callee does not announce call_canceling.
	LacksInterrupt bool
}

// World is a running Scenario.
type World struct {
	// Fence checks the guarantee P8 of docs/guarantees.md. The driver may set the exceptions CutOff and Forgotten.
	Fence judge.Fence
	// Stats counts the events of each kind.
	Stats map[string]int

	scenario *Scenario
	driver   Driver
	replicas int
	random   *rand.Rand

	// lastCall is when the callers stop.
	lastCall time.Duration
	// declared is the latest declaration.
	declared declaration
	// gaps has, by procedure, the periods in which the procedure may have no election.
	gaps map[string][]*gap
	// pools holds, by procedure, the periods in which a pool may serve the procedure. Such a period ends with the first
	// call that has a term from the new election.
	pools map[string][]*gap
	// instances has the latest session of each instance, by name.
	instances map[string]*instance
	// memories has the state of each instance's process, by name.
	memories map[string]*memory
	database database
	// hadRefusal is true once the state of an instance has been refused. Such an instance comes after all others.
	hadRefusal bool
	callers    [2]*session
	sessions   int
	// open has the calls without an answer.
	open map[*call]bool
	// servedBy has, by procedure, the session that got its first call.
	servedBy map[string]*instance
	// severalActive is true if servedBy has different sessions. A merge of services then has to move a procedure.
	severalActive bool
	// switchedTo is the name of the instance that the latest switchover has chosen, or empty.
	switchedTo string
	// probes has the calls that Probe made, by procedure.
	probes map[string]*call
	// stoppedAt is when an instance last ended after SIGTERM, and failedAt when one last ended without it, or 0.
	stoppedAt, failedAt time.Duration
}

// New returns a World that runs the scenario on the driver's routers. The routers must serve s.Documents(replicas).
func New(s *Scenario, driver Driver, replicas int) *World {
	w := &World{
		scenario: s, driver: driver, replicas: replicas, random: rand.New(rand.NewPCG(s.seed, 2)), declared: s.first,
		gaps: map[string][]*gap{}, instances: map[string]*instance{}, open: map[*call]bool{},
		servedBy: map[string]*instance{}, probes: map[string]*call{}, pools: map[string][]*gap{},
		Stats: map[string]int{}, memories: map[string]*memory{},
	}
	if s.first.pool() {
		for _, uri := range procedures {
			w.pools[uri] = []*gap{{Span: judge.Since(0), redeclared: judge.Forever}}
		}
	}
	w.Fence.Report = func(v judge.Violation) { driver.Failf("%v", v) }
	w.Fence.Undeclared = func(work *judge.Work) bool { return beganIn(w.gaps[work.Procedure], work) }
	w.Fence.FinishWithin = overdue
	return w
}

// Start schedules the instances, the callers and the steps.
func (w *World) Start() {
	w.driver.Logf("%v", w.scenario)
	w.lastCall = w.driver.Now() + Warmup + Busy
	for i, p := range w.scenario.programs {
		w.driver.After(time.Duration(i)*startInterval, func() { w.newInstance(p).connect(p.name) })
	}
	for i := range w.callers {
		w.startCaller(i)
		w.driver.After(Warmup, func() { w.keepCalling(i) })
	}
	if w.scenario.longWork && w.random.IntN(4) > 0 {
		w.driver.After(Warmup, w.keepStreaming)
	}
	for _, s := range w.scenario.steps {
		w.driver.After(s.at, func() { w.take(s) })
	}
}

func (w *World) take(s step) {
	switch s.action {
	case edit:
		w.driver.Logf("EDIT %s within %v: %+v", s.what, s.lag, s.edited)
		w.edit(s.edited, s.lag)
	case switchOver:
		w.noteSwitchover()
		w.switchOver(s.target, nil, func(*wamp.Message) {})
	case stop:
		w.driver.Logf("STOP %v", w.instances[s.target])
		w.instances[s.target].stop()
	case kill:
		w.driver.Logf("KILL %v", w.instances[s.target])
		if w.instances[s.target].open {
			delete(w.memories, s.target)
		}
		w.instances[s.target].close()
	}
}

// switchOver orders a switchover to the best standby. ended gets the answer, or nil if the caller's session has ended.
func (w *World) switchOver(uri string, options map[string]any, ended func(*wamp.Message)) {
	w.driver.Logf("SWITCHOVER of %s", uri)
	w.callers[0].call("wamp.registration.switchover", []any{uri}, options, func(m *wamp.Message) {
		w.driver.Logf("the switchover of %s ends: %s", uri, outcome(m))
		if m != nil && m.Type == wamp.Result {
			w.Stats["completed switchover"]++
			w.switchedTo = successorIn(m)
		}
		ended(m)
	})
}

// successorIn returns the name of the instance that the result of a switchover names as the successor.
func successorIn(result *wamp.Message) string {
	switchover, _ := arguments(result)[0].(map[string]any)
	successor, _ := switchover["to"].(map[string]any)
	name, _ := successor["instance"].(string)
	return name
}

// inTransit bounds the time from a router's decision to its arrival at a client, when nothing fails.
const inTransit = 50 * time.Millisecond

// gap is a period in which a procedure may have no election. It begins with the edit that removes the election. It ends with the
// first term after all routers have an election again, because earlier calls finish before that term.
type gap struct {
	judge.Span
	// redeclared is when the last router got the new election, or judge.Forever.
	redeclared time.Duration
	// switched is true if a switchover was requested during the gap. A procedure without failover then has terms, but
	// is not exclusive.
	switched bool
}

func (w *World) edit(next declaration, lag time.Duration) {
	w.Stats["edit"]++
	var ending []*gap
	update := func(gaps []*gap, had, has bool) []*gap {
		switch {
		case had && !has:
			return append(gaps, &gap{Span: judge.Since(w.driver.Now()), redeclared: judge.Forever})
		case has && !had:
			ending = append(ending, gaps[len(gaps)-1])
		}
		return gaps
	}
	for i, uri := range procedures {
		w.gaps[uri] = update(w.gaps[uri], w.declared.elects(w.declared.homes[i]), next.elects(next.homes[i]))
		w.pools[uri] = update(w.pools[uri], !w.declared.pool(), !next.pool())
	}
	w.declared = next
	w.driver.Declare(w.scenario.documents(next, w.replicas), lag, func() {
		for _, g := range ending {
			g.redeclared = w.driver.Now()
		}
	})
}

// isCallOfPool reports whether a call may come from a pool, whose calls have no term and are not fenced.
func (w *World) isCallOfPool(call *judge.Work) bool {
	for _, g := range w.pools[call.Procedure] {
		g.endWith(call)
	}
	return call.Term == 0 && beganIn(w.pools[call.Procedure], call)
}

func beganIn(gaps []*gap, work *judge.Work) bool {
	return slices.ContainsFunc(gaps, func(g *gap) bool { return g.From <= work.Life.From && work.Life.From < g.To })
}

// endWith ends a gap if work has a term from the new election.
func (g *gap) endWith(work *judge.Work) {
	if work.Term != 0 && work.Life.From-inTransit > g.redeclared {
		g.To = min(g.To, work.Life.From)
	}
}

// noteSwitchover marks the gaps that have not ended. A switchover may move all procedures of an instance.
func (w *World) noteSwitchover() {
	for _, gaps := range w.gaps {
		for _, g := range gaps {
			g.switched = g.switched || g.To == judge.Forever
		}
	}
}

// begin reports work to Fence. In scenarios with splits it reports only exclusive procedures with Majority, because P8 covers no others.
func (w *World) begin(work *judge.Work) {
	exclusive := w.scenario.Majority
	for _, g := range w.gaps[work.Procedure] {
		g.endWith(work)
		if g.switched && work.Life.From < g.To && work.Term != 0 && !work.Job {
			exclusive = false
		}
	}
	if exclusive || w.scenario.Kind != Splits {
		w.Fence.Begin(work)
	}
}

// faultless reports whether nothing fails in the scenario.
func (w *World) faultless() bool { return w.scenario.Kind < Crashes }

// answersAllCalls reports whether nothing fails, and no incomplete instance can have replaced one whose state was refused.
func (w *World) answersAllCalls() bool {
	return w.faultless() && (!w.hadRefusal || !w.scenario.hasIncomplete())
}

func (w *World) startCaller(i int) {
	s := w.newSession("caller")
	s.ended = func() { w.driver.After(retryAfter, func() { w.startCaller(i) }) }
	w.callers[i] = s
	s.connect("")
}

func (w *World) keepCalling(caller int) {
	if w.driver.Now() >= w.lastCall {
		return
	}
	c := &call{uri: pick(w.random, procedures), takes: between(w.random, 0, 30*time.Millisecond)}
	if w.random.IntN(4) == 0 {
		c.takes = between(w.random, 100*time.Millisecond, 600*time.Millisecond)
	}
	if w.scenario.longWork && w.random.IntN(40) == 0 {
		w.Stats["long call"]++
		c.takes = between(w.random, time.Second, longestCall)
	}
	if w.random.IntN(8) == 0 {
		c.nested = pick(w.random, procedures)
	}
	w.send(w.callers[caller], c, func() {})
	w.driver.After(between(w.random, 0, 200*time.Millisecond), func() { w.keepCalling(caller) })
}

// call is a call of the application.
type call struct {
	uri string
	// takes is how long the callee works. nested is a procedure that the callee then calls, if it has registered that
	// procedure itself.
	takes  time.Duration
	nested string
	// stream is true if the caller accepts progressive results.
	stream bool

	by   *session
	sent time.Duration
	// waitsSince is when the call was sent, or began to wait for a further handover; see restartWaits.
	waitsSince time.Duration
	// instance and term come from the result. After an error, instance is empty and failure describes the error.
	instance string
	term     uint64
	failure  string
}

func (c *call) String() string { return fmt.Sprintf("the call of %s by %v at %v", c.uri, c.by, c.sent) }

// send sends a call, and calls ended after its answer or the end of the session.
func (w *World) send(by *session, c *call, ended func()) {
	w.Stats["call"]++
	c.by = by
	c.sent = w.driver.Now()
	c.waitsSince = c.sent
	w.open[c] = true
	request := &wamp.Message{Type: wamp.Call, URI: c.uri, Payload: wamp.MustPayload(wamp.MessagePack, []any{c.takes.Milliseconds(), c.nested}, nil)}
	if c.stream {
		request.Dict = wamp.MustDict(wamp.MessagePack, map[string]any{"receive_progress": true})
	}
	by.request(request, func(m *wamp.Message) {
		delete(w.open, c)
		defer ended()
		if w.wasEndedByHandover(c, m) {
			w.Stats["ended stream"]++
			return
		}
		w.judgeWait(c)
		if m != nil && m.Type == wamp.Result {
			args := arguments(m)
			c.instance = args[0].(string)
			c.term = number(args[1])
			return
		}
		c.failure = outcome(m)
		w.driver.Logf("%v ends: %s", c, c.failure)
		if w.answersAllCalls() {
			w.driver.Failf("(failed call) %v ends although nothing has failed: %s", c, c.failure)
		}
	})
}

// judgeWait fails the scenario if the call has waited so long that a handover must have run into finishWithin.
func (w *World) judgeWait(c *call) {
	if w.answersAllCalls() && w.driver.Now()-c.waitsSince-c.takes >= overdue {
		w.driver.Failf("(stalled call) %v has waited for finishWithin although nothing has failed", c)
	}
}

// restartWaits notes that the instance i has begun a term of the service of uri. Calls of that service's procedures that i lacks
// must wait for a second handover, and each handover has its own finishWithin.
func (w *World) restartWaits(i *instance, uri string) {
	for _, service := range w.declared.services() {
		uris := w.declared.proceduresOf(service)
		if !slices.Contains(uris, uri) {
			continue
		}
		for c := range w.open {
			if slices.Contains(uris, c.uri) && !slices.Contains(i.program.uris, c.uri) {
				w.judgeWait(c)
				c.waitsSince = w.driver.Now()
			}
		}
	}
}
