package matrix

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

const (
	// patience bounds the waits for the start of a process, and for the last calls.
	patience     = 60 * time.Second
	pollInterval = 200 * time.Millisecond
	// stepLimit is the time after which a step counts as unfinished.
	stepLimit = 75 * time.Second
	// trafficAfterStep is how long the traffic goes on after a step.
	trafficAfterStep = 3 * time.Second

	// tokenLife is the lifetime of the active instance's first token. A router that gets no fresh token begins to end the
	// session within the last fifth of this time. The step "token" measures that last fifth.
	tokenLife = 100 * time.Second
	tokenStep = tokenLife / 5
)

// These constants name a trial's processes. oldInstance is active at first, and the steps "release" and "failback" start newInstance.
const (
	oldInstance     = "old"
	standbyInstance = "standby"
	newInstance     = "new"
	callerProcess   = "caller"
)

// trial is one run of a cell.
type trial struct {
	Cell
	programs Programs
	declared bool
	launcher *launcher
	cluster  *cluster
	// routerStop is nil unless the step stops a router.
	routerStop *routerStop
	// service is the name of the trial's WampService, and dir is the directory for its logs.
	service, dir string
	// random may be used only by the goroutine that calls run.
	random  *rand.Rand
	journal *journal
	log     *os.File

	// home is the router of the old instance. The other instances use the next router, and the caller the third.
	home        int
	old, caller *process
	processes   []*process
	// expiry is when the first token expires. Only the step "token" uses it.
	expiry time.Time
	// calling counts the goroutines that make calls.
	calling sync.WaitGroup
}

func (t *trial) uri(procedure string) string {
	return "com." + strings.ReplaceAll(t.service, "-", "_") + "." + procedure
}

// instanceName returns a name that no other trial on the same routers uses.
func (t *trial) instanceName(process string) string { return t.service + "-" + process }

func (t *trial) spec() object {
	procedures := []object{{"uri": t.uri(""), "match": "prefix"}}
	if t.declared {
		procedures = append(procedures,
			object{"uri": t.uri(work), "duringHandover": "Overlap"},
			object{"uri": t.uri(stream), "duringHandover": "Overlap"},
			object{"uri": t.uri(watch), "duringHandover": "End"})
	}
	spec := object{"clusterRef": object{"name": clusterName}, "realm": "realm1", "invoke": "first", "procedures": procedures}
	if t.Step == stepFailback {
		spec["failover"] = object{"prefer": []string{t.instanceName(newInstance)}, "failbackAfter": "1s"}
	}
	return spec
}

// preparation returns about how long the trial runs before its step.
func (t *trial) preparation() time.Duration {
	switch {
	case t.Step == stepToken:
		return tokenLife - tokenStep
	case t.stopsRouter():
		return t.routerStop.lead
	}
	return t.traffic().lead
}

func (t *trial) run(ctx context.Context) (Figures, error) {
	defer t.close()
	err := t.open(ctx)
	if t.stopsRouter() {
		t.routerStop.opening.Done()
	}
	if err != nil {
		return Figures{}, err
	}

	lead := t.traffic().lead + between(t.random, 0, leadSpread)
	switch {
	case t.Step == stepToken:
		sleep(ctx, time.Until(t.expiry)-tokenStep-lead)
	case t.stopsRouter():
		sleep(ctx, time.Until(t.routerStop.at())-lead)
	}
	calls, stopCalls := context.WithCancel(ctx)
	defer t.calling.Wait()
	defer stopCalls()
	t.startTraffic(calls)
	sleep(ctx, lead)

	c, err := t.step(calls)
	if err != nil {
		return Figures{}, err
	}
	sleep(ctx, trafficAfterStep)
	c.end = time.Now()
	stopCalls()
	t.calling.Wait()
	// Wait for the open calls to end. A call that is still open afterwards counts as failed.
	poll(ctx, patience, func() bool {
		return !t.journal.has(func(o operation) bool { return o.Kind == kindCall && o.open() && o.procedure() != watch })
	})
	for _, p := range t.processes {
		if !p.Running() && (p != t.old || t.Step != stepSigterm) {
			return Figures{}, fmt.Errorf("%s has ended by itself", p.name)
		}
	}
	figures := measure(t.Cell, c, t.journal.all())
	t.journal.notef("%+v", figures)
	return figures, nil
}

// open starts the active instance, the caller, and a standby if the step can use one.
func (t *trial) open(ctx context.Context) error {
	if err := errors.Join(ctx.Err(), os.Mkdir(t.dir, 0o700)); err != nil {
		return err
	}
	var err error
	t.log, err = os.Create(filepath.Join(t.dir, "journal.log"))
	if err != nil {
		return err
	}
	t.journal = &journal{log: t.log}
	switch t.Step {
	case stepRouter:
		t.home = stoppedRouter
	case stepCallerRouter:
		t.home = stoppedRouter + 1
	default:
		t.home = t.random.IntN(routerCount)
	}
	old := t.instanceSettings(oldInstance, t.home)
	old.Hung = t.traffic().hung
	tokenFile := filepath.Join(t.dir, "token")
	if t.Step == stepToken {
		t.expiry = time.Now().Add(tokenLife).Truncate(time.Second)
		old.Env["WAMP_TICKET_FILE"] = tokenFile
		if err := t.cluster.writeToken(tokenFile, t.expiry); err != nil {
			return err
		}
	}
	t.old, err = t.start(ctx, oldInstance, old)
	if err != nil {
		return err
	}
	if !poll(ctx, patience, func() bool { return t.journal.has(func(o operation) bool { return o.Kind == kindJob }) }) {
		return errors.New("the job has not started")
	}
	if t.Step == stepToken {
		if err := t.cluster.writeToken(tokenFile, t.expiry.Add(time.Hour)); err != nil {
			return err
		}
	}
	if t.Step != stepRelease && t.Step != stepFailback && t.Step != stepCallerRouter {
		if _, err := t.start(ctx, standbyInstance, t.instanceSettings(standbyInstance, t.home+1)); err != nil {
			return err
		}
	}
	t.caller, err = t.start(ctx, callerProcess, t.settings(callerProcess, t.home+2))
	return err
}

func (t *trial) close() {
	for _, p := range t.processes {
		p.kill()
	}
	// Ignore the error, because t.log is nil if the trial failed before creating it.
	_ = t.log.Close()
}

func (t *trial) settings(name string, router int) settings {
	env := map[string]string{"INSTANCE": t.instanceName(name), "WAMP_ADDRESS": t.cluster.addresses(router)}
	return settings{Env: env, Log: filepath.Join(t.dir, name+".log"), Moves: t.stopsRouter() && router%routerCount == stoppedRouter}
}

func (t *trial) instanceSettings(name string, router int) settings {
	s := t.settings(name, router)
	s.Calls = []string{t.uri(short), t.uri(work)}
	s.Streams = []string{t.uri(stream), t.uri(watch)}
	return s
}

// start starts a process, and waits until it has connected and registered.
func (t *trial) start(ctx context.Context, name string, s settings) (*process, error) {
	p, err := t.launcher.launch(name, s, t.journal)
	if err != nil {
		return nil, err
	}
	t.processes = append(t.processes, p)
	ready := func() bool {
		return t.journal.has(func(o operation) bool { return o.Kind == kindReady && o.by == name })
	}
	poll(ctx, patience, func() bool { return ready() || !p.Running() })
	if !ready() {
		return nil, fmt.Errorf("%s has not become ready, see %s", name, s.Log)
	}
	return p, nil
}

// poll waits up to limit for a condition, and reports whether the condition became true.
func poll(ctx context.Context, limit time.Duration, holds func() bool) bool {
	deadline := time.Now().Add(limit)
	for !holds() {
		if time.Now().After(deadline) || !sleep(ctx, pollInterval) {
			return false
		}
	}
	return true
}

func between(random *rand.Rand, least, most time.Duration) time.Duration {
	return least + time.Duration(random.Int64N(int64(most-least)+1))
}
