package matrix

import (
	"context"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"
)

// gracePeriod is the time after which Kubernetes kills a pod that has got SIGTERM.
const gracePeriod = 30 * time.Second

// timeline records the times and the outcome of a step.
type timeline struct {
	// begin and over are when the step started and finished, and end is when the traffic stopped. over is zero if the step
	// exceeded stepLimit.
	begin, over, end time.Time
	killed           bool
}

// step performs the step, and follows it until it is over. Calls that it begins go on until ctx ends.
func (t *trial) step(ctx context.Context) (timeline, error) {
	t.journal.notef("step %s", t.Step)
	c := timeline{begin: time.Now()}
	left := func() time.Duration { return stepLimit - time.Since(c.begin) }
	var err error
	completed := true
	switch t.Step {
	case stepSwitchover:
		completed = t.switchOver(ctx)
	case stepDrain:
		err = t.cluster.edit(t.service, "traffic", []object{{"instances": t.instanceName(oldInstance), "percent": 0}})
	case stepSigterm:
		c.killed, err = t.terminate(ctx)
	case stepRelease:
		err = t.release(ctx)
	case stepFailback:
		_, err = t.start(ctx, newInstance, t.instanceSettings(newInstance, t.home+1))
	case stepRouter, stepCallerRouter:
		err = t.routerStop.signal()
		completed = poll(ctx, stepLimit, func() bool { return t.journal.has(func(o operation) bool { return o.Kind == kindMoved }) })
	case stepToken:
		sleep(ctx, time.Until(t.expiry))
	}
	if err != nil {
		return c, err
	}
	acted := time.Now()
	if poll(ctx, left(), func() bool { return t.isServed(acted) }) && completed {
		c.over = time.Now()
		t.journal.notef("the step is over")
	}
	if t.changesInstance() {
		poll(ctx, left(), func() bool { return !t.journal.has(isOldEndlessStream) })
	}
	return c, nil
}

func isOldEndlessStream(o operation) bool {
	return o.Kind == kindHandler && o.by == oldInstance && o.procedure() == watch && o.open()
}

// isServed reports whether an instance runs the job and has answered a short call after since. If the step must change the
// active instance, the old instance does not count.
func (t *trial) isServed(since time.Time) bool {
	job, found := t.journal.first(func(o operation) bool {
		return o.Kind == kindJob && o.open() && (o.by != oldInstance || !t.changesInstance())
	})
	return found && t.journal.has(func(o operation) bool {
		return o.Kind == kindHandler && o.by == job.by && o.procedure() == short && o.from.After(since) && !o.open()
	})
}

// switchOver reports whether the command wamp switchover has succeeded.
func (t *trial) switchOver(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, stepLimit)
	defer cancel()
	cmd := exec.CommandContext(ctx, t.programs.Wamp, "switchover", t.uri(short), "--to", t.instanceName(standbyInstance))
	cmd.Env = append(cleanEnv(), "WAMP_ADDRESS="+t.cluster.addresses(t.home+2), "WAMP_CONFIG="+filepath.Join(t.dir, "contexts.yaml"))
	out, err := cmd.CombinedOutput()
	t.journal.notef("wamp switchover: %v: %s", cmd.ProcessState, strings.TrimSpace(string(out)))
	return err == nil
}

// terminate stops the old instance as the kubelet does, and reports whether that took SIGKILL.
func (t *trial) terminate(ctx context.Context) (killed bool, err error) {
	if err := t.old.Signal(syscall.SIGTERM); err != nil {
		return false, err
	}
	exited := poll(ctx, gracePeriod, func() bool { return !t.old.Running() })
	t.old.kill()
	return !exited, nil
}

// release starts an instance with a further procedure, which the caller uses as soon as the instance is ready.
func (t *trial) release(ctx context.Context) error {
	s := t.instanceSettings(newInstance, t.home+1)
	s.Calls = append(s.Calls, t.uri(added))
	if _, err := t.start(ctx, newInstance, s); err != nil {
		return err
	}
	t.repeat(ctx, traffic{procedure: added, every: time.Second})
	return nil
}

// stoppedRouter is the index of the router that the steps stop.
const stoppedRouter = 0

// routerStop coordinates the trials that share the stop of one router as their step. Each trial's step is over when its own
// process has left that router, even if other clients keep the router running.
type routerStop struct {
	// opening counts the trials whose processes are still starting.
	opening sync.WaitGroup
	// lead is the longest time for which any trial needs its traffic to run before the stop.
	lead time.Duration
	// at waits until all trials have started their processes, and returns when the router is to stop. signal sends SIGTERM
	// on its first call.
	at     func() time.Time
	signal func() error
}

func newRouterStop(c *cluster) *routerStop {
	s := &routerStop{}
	s.at = sync.OnceValue(func() time.Time {
		s.opening.Wait()
		return time.Now().Add(s.lead)
	})
	s.signal = sync.OnceValue(func() error { return c.processes[stoppedRouter].Signal(syscall.SIGTERM) })
	return s
}

// expect registers a cell whose trial shares this stop. It must be called before any trial runs.
func (s *routerStop) expect(c Cell) {
	s.opening.Add(1)
	s.lead = max(s.lead, c.traffic().lead+leadSpread)
}
