package servicetest

import (
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// recoveryRounds is the number of rounds with disturbances. One more round undoes them all.
const recoveryRounds = 4

const (
	hangs          defect = "hangs"
	crashesInCalls defect = "crashes in each call"
)

// RecoveryDriver is a Driver that applies the permissions and timeouts of its documents, and the Login of its clients.
type RecoveryDriver interface {
	Driver
	// Pause stops one router for a time.
	Pause(d time.Duration)
	// Marks reports whether any router treats a procedure as exclusive, and whether any bars one of its callees.
	Marks(uri string) (exclusive, barred bool)
}

// RecoveryWorld is a Recovery that is being played. Each round has a few disturbances, and lasts until the rules of
// recoveryverdict.go are met. Edits and defects stay until a later disturbance undoes them.
type RecoveryWorld struct {
	// Stats counts the disturbances by name.
	Stats map[string]int

	recovery *Recovery
	world    *World
	driver   RecoveryDriver
	declared manifest
	// defects are by the name of the instance.
	defects map[string]defect
	// visited has the procedures that visitors have registered.
	visited []string
	// switchovers is the number of switchovers without an answer.
	switchovers int

	round int
	// history has the names of the disturbances so far.
	history []string
	// calmAt is when the last disturbance has taken effect.
	calmAt time.Duration
	// servedSince has, for each procedure whose last call was served, when the first call of that series was answered.
	// servedAt has when the last one was sent.
	servedSince, servedAt map[string]time.Duration
}

// Start begins to play the recovery, on routers that serve r.Documents(replicas).
func (r *Recovery) Start(driver RecoveryDriver, replicas int) *RecoveryWorld {
	w := &RecoveryWorld{
		Stats: map[string]int{}, recovery: r, world: New(r.Scenario, driver, replicas), driver: driver, declared: r.first,
		defects: map[string]defect{}, servedSince: map[string]time.Duration{}, servedAt: map[string]time.Duration{},
	}
	w.world.Fence.Report = func(judge.Violation) {} // hung handlers and forced switchovers are exceptions of P8
	w.world.observer = w
	for _, p := range r.Scenario.programs {
		w.world.logins[p.name] = Login{Role: workerRole, LacksInterrupt: w.world.random.IntN(2) == 0}
	}
	w.world.startInstances()
	w.world.callers = make([]*session, 1)
	w.world.startCaller(0)
	w.disturbFor(time.Second)
	for _, uri := range r.Scenario.programs[0].uris {
		driver.After(time.Second, func() { w.keepCalling(uri) })
	}
	driver.After(Warmup, w.keepJudging)
	return w
}

// Done reports whether the last round is over.
func (w *RecoveryWorld) Done() bool { return w.round > recoveryRounds+1 }

func (w *RecoveryWorld) keepCalling(uri string) {
	c := &call{uri: uri}
	w.world.send(w.world.callers[0], c, func() {
		w.noteAnswer(c)
		w.driver.After(callInterval, func() { w.keepCalling(uri) })
	})
}

func (w *RecoveryWorld) beginRound() {
	w.round++
	if w.round > recoveryRounds {
		w.undoAll()
		return
	}
	for range 1 + w.world.random.IntN(3) {
		delay := between(w.world.random, 0, 2*time.Second)
		w.disturbFor(delay)
		w.driver.After(delay, w.disturb)
	}
}

// disturbFor postpones the verdict until a time from now.
func (w *RecoveryWorld) disturbFor(d time.Duration) { w.calmAt = max(w.calmAt, w.driver.Now()+d) }

// disturbances are the things that happen in a round. Each function reports false if it does not apply.
var disturbances = []struct {
	name  string
	cause func(*RecoveryWorld) bool
}{
	{"list", func(w *RecoveryWorld) bool { return w.toggle(&w.declared.listsFuture) }},
	{"revoke", func(w *RecoveryWorld) bool { return w.toggle(&w.declared.revokes) }},
	{"exclusive", func(w *RecoveryWorld) bool { return w.toggle(&w.declared.main.exclusive) }},
	{"drain", (*RecoveryWorld).drain},
	{"visit", (*RecoveryWorld).visit},
	{"hang", func(w *RecoveryWorld) bool { return w.spread(hangs) }},
	{"crash", func(w *RecoveryWorld) bool { return w.spread(crashesInCalls) }},
	{"repair", (*RecoveryWorld).repair},
	{"stream", (*RecoveryWorld).stream},
	{"switchover", (*RecoveryWorld).switchOver},
	{"pause", (*RecoveryWorld).pause},
}

// Disturbances returns the keys that RecoveryWorld.Stats can have.
func Disturbances() (names []string) {
	for _, d := range disturbances {
		names = append(names, d.name)
	}
	return names
}

func (w *RecoveryWorld) disturb() {
	for _, index := range w.world.random.Perm(len(disturbances)) {
		d := disturbances[index]
		if d.cause(w) {
			w.Stats[d.name]++
			w.history = append(w.history, d.name)
			w.driver.Logf("DISTURBANCE %v", w)
			return
		}
	}
}

func (w *RecoveryWorld) declare() {
	lag := someLag(w.world.random)
	w.disturbFor(lag)
	w.driver.Declare(w.recovery.documents(w.declared, w.world.replicas), lag, func() {})
}

// toggle makes an edit, or undoes it.
func (w *RecoveryWorld) toggle(field *bool) bool {
	*field = !*field
	w.declare()
	return true
}

// someURI returns a procedure of either declaration.
func (w *RecoveryWorld) someURI() string { return pick(w.world.random, []string{mainURI, secondURI}) }

// expendable returns the names of the instances beside the healthy one.
func (w *RecoveryWorld) expendable() (names []string) {
	for _, p := range w.recovery.Scenario.programs {
		if p.name != w.recovery.healthy {
			names = append(names, p.name)
		}
	}
	return names
}

// drain drains an instance, or ends its drain.
func (w *RecoveryWorld) drain() bool {
	s := w.declared.settingsOf(w.someURI())
	if s.drained == "" {
		s.drained = pick(w.world.random, w.expendable())
	} else {
		s.drained = ""
	}
	w.declare()
	return true
}

// visit has a session of another role register one procedure and leave.
func (w *RecoveryWorld) visit() bool {
	uri := pick(w.world.random, []string{mainURI, debugURI})
	if len(w.visited) > 1 || (uri == debugURI && !w.recovery.byPrefix) {
		return false
	}
	w.visited = append(w.visited, uri)
	name := fmt.Sprint("visitor-", len(w.visited))
	w.world.startInstance(program{name, []string{uri}})
	visitor := w.world.instances[name]
	visitor.ended = nil
	stay := between(w.world.random, 0, 2*time.Second)
	w.disturbFor(stay)
	visitor.joined = func() {
		visitor.start()
		visitor.after(stay, visitor.close)
	}
	return true
}

// spread gives a defect to most of the expendable instances.
func (w *RecoveryWorld) spread(d defect) (applies bool) {
	s := w.recovery.Scenario
	prefer := w.declared.main.prefer
	for _, name := range w.expendable() {
		// With last, each restart of an instance replaces its equals.
		keepsTakingOver := d == crashesInCalls && s.invoke == "last" && rankIn(prefer, name) == rankIn(prefer, w.recovery.healthy)
		if s.hasStandbys() && !keepsTakingOver && w.world.random.IntN(4) > 0 {
			w.defects[name] = d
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
	if w.declared.settingsOf(uri).ejection > 0 { // the timeout would count as a failure of the healthy instance
		return false
	}
	var open func()
	open = func() {
		w.world.send(w.world.callers[0], &call{uri: uri, takes: 24 * time.Hour, stream: true}, func() { w.driver.After(retryAfter, open) })
	}
	open()
	return true
}

func (w *RecoveryWorld) switchOver() bool {
	if !w.recovery.Scenario.hasStandbys() {
		return false
	}
	uri := w.someURI()
	w.switchovers++
	w.world.callers[0].call("wamp.registration.switchover", []any{uri}, map[string]any{"force": w.world.random.IntN(2) == 0}, func(m *wamp.Message) {
		w.driver.Logf("the switchover of %s ends: %s", uri, outcome(m))
		w.switchovers--
	})
	return true
}

func (w *RecoveryWorld) pause() bool {
	d := anyMagnitude(w.world.random, 300*time.Millisecond, 4*time.Second)
	w.disturbFor(d)
	w.driver.Pause(d)
	return true
}

// undoAll restores the first documents and repairs the instances. It applies the manual's remedy for a visitor's bar.
func (w *RecoveryWorld) undoAll() {
	w.driver.Logf("UNDO")
	w.history = append(w.history, "undo")
	w.repair()
	w.declared = w.recovery.first
	w.declared.permitsPrefix = w.declared.permitsPrefix || slices.Contains(w.visited, debugURI)
	w.declare()
}

// started implements observer.
func (w *RecoveryWorld) started(i *instance) {
	i.confirmsInterrupts = true
	i.withholds = func(uri string) bool {
		if w.defects[i.name] == crashesInCalls && uri == mainURI {
			i.after(between(w.world.random, 0, time.Second), i.close)
			return true
		}
		return w.defects[i.name] == hangs && w.declared.settingsOf(uri).ejection > 0
	}
}

// invoked implements observer.
func (*RecoveryWorld) invoked(*instance) {}

// jobBegan implements observer.
func (*RecoveryWorld) jobBegan(*job) {}

func (w *RecoveryWorld) String() string {
	return fmt.Sprintf("%v, defects %v, visits %v, %+v", w.history, w.defects, w.visited, w.declared)
}
