package servicetest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
)

const (
	// recoveryRounds is the number of rounds with disturbances. No such round begins after lastRoundAt. One more round
	// undoes all disturbances.
	recoveryRounds = 4
	lastRoundAt    = 2 * time.Minute
	// callInterval is how often each procedure is called, and how often the rules are checked.
	callInterval = 250 * time.Millisecond
)

// RecoveryDriver is a Driver that applies the permissions and timeouts of its documents, and the Login of its clients.
type RecoveryDriver interface {
	Driver
	// Disrupt injects a fault into one router for the duration d, and returns a function that recognizes the
	// connections to that router. It is called only while all routers run.
	Disrupt(fault RouterFault, d time.Duration) (isAtRouter func(Conn) bool)
	// Marks reports whether any router treats a procedure as exclusive, and whether any bars one of its callees.
	Marks(uri string) (exclusive, barred bool)
}

// RecoveryWorld is a running Recovery. Each round has a few disturbances, and lasts until the rules of recoveryverdict.go are met.
// Edits and defects stay until a later disturbance undoes them.
type RecoveryWorld struct {
	// Stats counts each kind of disturbance, and the failures, the take-overs, and the replacements of healthy instances.
	Stats map[string]int

	*Recovery
	world  *World
	driver RecoveryDriver
	random *rand.Rand
	// declared is the latest manifest, and replaced has all earlier ones.
	declared manifest
	replaced []*manifest
	// services holds the observations of the main service and of the second declaration.
	services []*service
	// members has all sessions of instances that have joined, and latest the newest one of each program.
	members []*member
	latest  map[string]*member
	// defects has the current defect of each faulty program, by program name.
	defects map[string]defect
	// visited has the procedures that visitors have registered.
	visited     []string
	disruptions []disruption
	switchovers []*switchover
	// logins holds the Login of each program, by name.
	logins map[string]Login

	round int
	// calmAt is when the last disturbance has taken effect. The round lasts at least until restsUntil.
	calmAt, restsUntil time.Duration
	// progressAt is the last time at which the service was seen to work, as the first rule of guarantee P9 requires.
	progressAt time.Duration
	// waits has the start time of each state that await is timing, by the description of the state.
	waits map[string]time.Duration
	// probes has the outcomes of the calls, by procedure.
	probes map[string]*probe
}

// Start begins to run the recovery on routers that serve r.Documents().
func (r *Recovery) Start(driver RecoveryDriver) *RecoveryWorld {
	world := New(r.Scenario, driver, r.Replicas)
	w := &RecoveryWorld{
		Stats: map[string]int{"failure": 0, "take-over": 0, "replacement": 0}, Recovery: r, world: world, driver: driver, random: world.random, declared: r.first,
		latest: map[string]*member{}, defects: map[string]defect{}, waits: map[string]time.Duration{}, probes: map[string]*probe{}, logins: map[string]Login{},
	}
	for _, d := range disturbances {
		w.Stats[d.name] = 0
	}
	for _, uri := range []string{mainURI, secondURI} {
		w.services = append(w.services, &service{uri: uri, settings: w.declared.settingsOf(uri), crashes: map[string]int{}, ejections: map[*member]int{}})
	}
	world.Fence.Report = w.judgeOverlap
	world.Fence.Undeclared = func(work *judge.Work) bool { return !w.hasActiveInstance(work.Procedure) }
	for i, p := range r.Scenario.programs {
		w.logins[p.name] = Login{Role: workerRole, LacksInterrupt: w.random.IntN(2) == 0}
		driver.After(time.Duration(i)*startInterval, func() { w.start(p, process{next: p.uris}) })
	}
	world.startCaller(0)
	w.disturbFor(time.Second)
	for _, uri := range r.Scenario.programs[0].uris {
		w.probes[uri] = &probe{}
		driver.After(time.Second, func() { w.keepCalling(uri) })
	}
	driver.After(2*time.Second, w.keepJudging)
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
	if w.round > recoveryRounds || w.driver.Now() > lastRoundAt {
		w.undoAll()
		return
	}
	w.restsUntil = w.driver.Now() + anyMagnitude(w.random, time.Second, 12*time.Second)
	for range 1 + w.random.IntN(4) {
		delay := between(w.random, 0, 2*time.Second)
		w.disturbFor(delay)
		w.driver.After(delay, w.disturb)
	}
}

// disturbFor keeps the round from ending for at least d from now.
func (w *RecoveryWorld) disturbFor(d time.Duration) { w.calmAt = max(w.calmAt, w.driver.Now()+d) }

// undoAll restores the first documents and repairs the instances. If a visitor has registered debugURI, undoAll also lets workerRole
// register the whole prefix, which is the manual's remedy for barred instances.
func (w *RecoveryWorld) undoAll() {
	w.driver.Logf("UNDO")
	w.round = max(w.round, recoveryRounds+1)
	w.repair()
	w.edit(func(m *manifest) {
		*m = w.first
		m.permitsPrefix = m.permitsPrefix || slices.Contains(w.visited, debugURI)
	})
}

// edit changes the manifest. The routers get the new one at different times.
func (w *RecoveryWorld) edit(change func(*manifest)) bool {
	old := new(w.declared)
	old.until = judge.Forever
	w.replaced = append(w.replaced, old)
	change(&w.declared)
	lag := someLag(w.random)
	w.disturbFor(lag)
	w.driver.Declare(w.documents(w.declared), lag, func() { old.until = w.driver.Now() + retryAfter + inTransit })
	return true
}

// anyManifest reports whether a condition holds for a manifest that some router may have had since a time.
func (w *RecoveryWorld) anyManifest(since time.Duration, holds func(*manifest) bool) bool {
	return holds(&w.declared) || slices.ContainsFunc(w.replaced, func(m *manifest) bool { return m.until > since && holds(m) })
}

// wasEdited reports whether an edit was still propagating to the routers at any time since the given one.
func (w *RecoveryWorld) wasEdited(since time.Duration) bool {
	return w.anyManifest(since, func(m *manifest) bool { return m != &w.declared })
}

// hasActiveInstance reports whether the calls of a procedure go to an elected instance, with its term.
func (w *RecoveryWorld) hasActiveInstance(uri string) bool {
	return !w.Scenario.first.pool() && w.declared.settingsOf(uri).home != plainProcedure
}

func (w *RecoveryWorld) failf(format string, args ...any) {
	w.driver.Failf(format+"; %v", append(args, w)...)
}

func (w *RecoveryWorld) String() string {
	return fmt.Sprintf("healthy %s, defects %v, renames %t, visits %v, %+v", w.healthy, w.defects, w.renames, w.visited, w.declared)
}
