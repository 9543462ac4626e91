package servicetest

import "time"

const (
	// callInterval is how often a CrashLoopWorld sends a call, and checks that work goes on.
	callInterval = 250 * time.Millisecond
	// maxCrashes and maxJobFailures end a crash loop. They are enough for failbackAfter to double twice, and for a job to
	// pass through all workers.
	maxCrashes     = 4
	maxJobFailures = 10
)

// CrashLoopWorld is a CrashLoop that is being played. crashloopverdict.go has its rules.
type CrashLoopWorld struct {
	Stats CrashLoopStats

	loop   *CrashLoop
	world  *World
	driver Driver
	// startedAt has when each session has connected.
	startedAt map[*instance]time.Duration
	// doomed has the open sessions that have got work and will fail of it.
	doomed map[*instance]bool
	// warm reports that Warmup is over. Nothing fails or is judged before.
	warm bool

	progress
	turns
}

// CrashLoopStats counts what a CrashLoopWorld went through.
type CrashLoopStats struct {
	// Crashes are those of instances at work. TakeOvers are those by the healthy instance.
	Crashes, JobFailures, TakeOvers, Failbacks int
}

// Add adds the counts of another world.
func (s *CrashLoopStats) Add(other CrashLoopStats) {
	s.Crashes += other.Crashes
	s.JobFailures += other.JobFailures
	s.TakeOvers += other.TakeOvers
	s.Failbacks += other.Failbacks
}

// Start begins to play the crash loop, on routers that serve l.Documents(replicas).
func (l *CrashLoop) Start(driver Driver, replicas int) *CrashLoopWorld {
	w := &CrashLoopWorld{
		loop: l, world: New(l.Scenario, driver, replicas), driver: driver,
		startedAt: map[*instance]time.Duration{}, doomed: map[*instance]bool{}, turns: turns{failures: map[string]int{}},
	}
	w.world.restartsWithin = l.restartsWithin
	w.world.observer = w
	w.world.startInstances()
	w.world.callers = make([]*session, 1)
	w.world.startCaller(0)
	driver.After(Warmup, w.endWarmup)
	return w
}

func (w *CrashLoopWorld) endWarmup() {
	w.warm = true
	w.callsDue = w.driver.Now()
	w.jobDue = w.driver.Now()
	for _, j := range w.world.jobsOf(procedures[0]) {
		w.jobBegan(j)
	}
	w.keepCalling()
}

func (w *CrashLoopWorld) keepCalling() {
	w.judgeProgress()
	if w.world.Answered() {
		c := &call{uri: procedures[0]}
		w.world.send(w.world.callers[0], c, func() { w.noteAnswer(c) })
	}
	w.driver.After(callInterval, w.keepCalling)
}

// Done reports whether enough has failed, or nothing more is about to.
func (w *CrashLoopWorld) Done() bool {
	if w.Stats.Crashes >= maxCrashes || w.Stats.JobFailures >= maxJobFailures {
		return true
	}
	patience := 10 * time.Second
	if w.loop.rank("faulty0") > w.loop.rank(healthyName) {
		patience += min(4*w.loop.failbackAfter, time.Minute)
	}
	now := w.driver.Now()
	return w.warm && len(w.doomed) == 0 && now > max(w.callsDue, w.jobDue) && now-w.turnBegan > patience
}

// started implements observer.
func (w *CrashLoopWorld) started(i *instance) {
	w.startedAt[i] = w.driver.Now()
	if w.loop.defects[i.name] != crashesAnyTime {
		return
	}
	lifetime := between(w.world.random, 0, 2*w.loop.leaseDuration+w.loop.failsWithin)
	if !w.warm {
		lifetime += Warmup
	}
	i.after(lifetime, func() { w.crash(i) })
}

// invoked implements observer.
func (w *CrashLoopWorld) invoked(i *instance) {
	switch {
	case !w.world.declared.pool():
		w.judgeTurn(i)
		w.planCrash(i)
	case len(w.loop.Scenario.jobs) == 0:
		w.planCrash(i)
	}
}

// jobBegan implements observer.
func (w *CrashLoopWorld) jobBegan(j *job) {
	if !w.warm {
		return
	}
	i := j.instance
	w.lastJob = j
	w.judgeTurn(i)
	w.judgeMove(j)
	w.planCrash(i)
	if w.loop.defects[i.name] != jobFails {
		return
	}
	work := j.work
	w.doomed[i] = true
	i.after(between(w.world.random, 0, w.loop.failsWithin), func() {
		delete(w.doomed, i)
		if j.work == work {
			w.Stats.JobFailures++
			w.allowForPause(j.fail())
		}
	})
}

// planCrash schedules the crash of a session that has got work, if that is its defect.
func (w *CrashLoopWorld) planCrash(i *instance) {
	if w.doomed[i] || i.name == healthyName || w.loop.defects[i.name] == jobFails {
		return
	}
	w.doomed[i] = true
	i.after(between(w.world.random, 0, w.loop.failsWithin), func() { w.crash(i) })
}

func (w *CrashLoopWorld) crash(i *instance) {
	w.driver.Logf("CRASH of %v", i)
	if w.doomed[i] {
		w.Stats.Crashes++
	}
	delete(w.doomed, i)
	w.allowForCrash(i)
	w.noteCrash(i)
	i.close()
}
