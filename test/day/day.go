package day

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
)

const (
	// patience is the timeout of every wait. Its only purpose is to end a step that hangs.
	patience = 90 * time.Second
	// eventPatience bounds the wait for events. A gap notice comes ten seconds after the loss of a router.
	eventPatience = 20 * time.Second
	pollInterval  = 100 * time.Millisecond
	// replicas is the number of instances of each program.
	replicas = 2
)

// Options configures one run of the simulation.
type Options struct {
	Programs Programs
	Settings Settings
	Seed     uint64
	// Scenarios are names from [Scenarios]. The seed decides their order.
	Scenarios []string
	// Timed enables the checks of how long takeovers and stops take. They need a machine that is not overloaded.
	Timed bool
	// Reports enables comparing the clients' observations with `wamp status`, `wamp events` and the web UI.
	Reports bool
	// Dir is an empty folder for the files and logs of all processes. journal.log has all records and actions.
	Dir string
	// Report is called with the results of each step when that step ends.
	Report func(Row)
}

// driver is the state of one run. Only the goroutine of Run uses it.
type driver struct {
	Options
	ctx     context.Context
	journal *journal
	// platform runs the shop either as local processes or as pods. With pods, routers is nil.
	platform platform
	routers  *routers
	// instances are all processes of the shop so far, in the order of their start.
	instances []*instance
	// original is the manifest with which each scenario begins and ends. manifest is the one that routers serve.
	original, manifest *manifest
	exceptions         exceptions

	// scenario names the current scenario, and random is seeded for it. row collects the results of the current step.
	scenario string
	random   *rand.Rand
	row      *Row
	// checkedUntil is the time up to which the journal has been checked. The next step begins there.
	checkedUntil time.Duration
	tally        tally
}

// abort is the value of a panic that ends a scenario, as t.Fatal ends a test.
type abort struct{ error }

func must(err error) {
	if err != nil {
		panic(abort{err})
	}
}

// attempt returns the error with which f has aborted, or nil.
func attempt(f func()) (err error) {
	defer func() {
		switch value := recover().(type) {
		case nil:
		case abort:
			err = value.error
		default:
			panic(value)
		}
	}()
	f()
	return nil
}

// platform runs routers and services. Its methods abort if they fail.
type platform interface {
	// startRouters starts the routers, and waits until they serve the original manifest.
	startRouters()
	// startServices starts all instances of each service's first release, and waits for them.
	startServices()
	// connection returns the variables with which a program on this machine connects.
	connection(program string) []string
	// serve applies a changed manifest, and waits until all routers serve it.
	serve(m *manifest)
	// replace replaces all instances of a service, and returns when the old ones have ended.
	replace(service string, release Release)
	// stall begins the rollout of a release whose readiness gate stays closed, and undoes it after a time.
	stall(service string, release Release, duration time.Duration)
	// reset restores the state with which a scenario begins, after one has been aborted.
	reset()
}

// Run runs the selected scenarios, and then stops all its processes. It returns an error if it could not run them all.
// Failed checks are reported through o.Report instead.
func Run(ctx context.Context, o Options) error {
	d := &driver{Options: o, routers: &routers{program: o.Programs.Router, dir: o.Dir, secure: o.Settings == Production}}
	d.platform = processes{d}
	defer d.routers.killAll()
	return d.run(ctx, d.plan())
}

func (d *driver) run(ctx context.Context, plan []scenario) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	log, err := os.Create(filepath.Join(d.Dir, "journal.log"))
	if err != nil {
		return err
	}
	defer log.Close()
	d.original, err = loadManifest(d.Programs.Repo, d.Settings)
	if err != nil {
		return err
	}
	d.ctx = ctx
	d.manifest = d.original
	d.journal = newJournal(log)
	defer func() {
		for _, i := range d.instances {
			i.kill()
		}
	}()
	return attempt(func() {
		d.open()
		for _, s := range plan {
			d.runScenario(s)
		}
	})
}

func (d *driver) plan() []scenario {
	plan := slices.Clone(scenarios)
	rand.New(rand.NewPCG(d.Seed, 0)).Shuffle(len(plan), func(i, j int) { plan[i], plan[j] = plan[j], plan[i] })
	return slices.DeleteFunc(plan, func(s scenario) bool { return !slices.Contains(d.Scenarios, s.name) })
}

// open starts the routers and the shop. The front ends start first, so that they subscribe before any event is published.
func (d *driver) open() {
	d.platform.startRouters()
	for range replicas {
		d.launch(front, firstRelease)
	}
	d.await("the fronts to subscribe", func() bool {
		return len(d.journal.find(func(o *operation) bool { return o.Kind == kindReady })) == replicas
	})
	d.platform.startServices()
	for _, i := range d.serving(front) {
		d.sendCommand(i, "open")
	}
	d.checkedUntil = d.settle()
}

func (d *driver) runScenario(s scenario) {
	d.scenario = s.name
	name := fnv.New64a()
	_, _ = name.Write([]byte(s.name)) // Hash.Write never returns an error.
	d.random = rand.New(rand.NewPCG(d.Seed, name.Sum64()))
	if attempt(func() { s.run(d) }) != nil {
		must(d.ctx.Err())
		d.journal.notef("reset")
		d.platform.reset()
		d.checkedUntil = d.settle()
		d.exceptions = exceptions{}
		d.retally()
	}
}

// step performs an action, waits for the shop to settle, checks the journal and reports the results. If the action aborts,
// so does step.
func (d *driver) step(name string, action func()) {
	d.journal.notef("step %s", name)
	d.row = &Row{Scenario: d.scenario, Step: name}
	d.exceptions.beginStep()
	v := &stepChecker{row: d.row, step: judge.Since(d.checkedUntil), exceptions: &d.exceptions, timed: d.Timed}
	err := attempt(func() {
		action()
		v.step.To = d.settle()
		d.poll(eventPatience, func() bool {
			v.operations = d.journal.find(func(*operation) bool { return true })
			_, unexcused := v.missingEvents()
			return unexcused == 0
		})
	})
	must(d.ctx.Err())
	if err != nil {
		d.row.violatef("the step was aborted: %v", err)
		// Exclude the last second, whose events may still be in transit.
		v.step.To = d.journal.now() - time.Second
		v.operations = d.journal.find(func(*operation) bool { return true })
	}
	d.checkInstances()
	v.checkAll()
	if err == nil {
		d.compareReports(v)
	}
	d.checkedUntil = v.step.To
	d.journal.notef("verdict %+v", *d.row)
	d.Report(*d.row)
	must(err)
}

// settle waits until both jobs run, each front end gets answers, and all earlier requests except endless streams have ended.
// It returns the journal's time at that point.
func (d *driver) settle() time.Duration {
	for _, service := range services {
		d.awaitJob(service)
	}
	since := d.journal.now()
	for _, uri := range []string{uriPrice, uriPlace} {
		d.awaitAnswers(uri, since)
	}
	d.await("the open calls to end", func() bool {
		return !d.journal.has(func(o *operation) bool { return o.isRequest() && o.open() && o.life.From < since && o.URI != uriWatch })
	})
	// Wait for the jobs again, because a handover that was waiting for a long call proceeds only now.
	for _, service := range services {
		d.awaitJob(service)
	}
	return d.journal.now()
}

// awaitAnswers waits until each front end has a successful call of uri that began after since.
func (d *driver) awaitAnswers(uri string, since time.Duration) {
	for _, i := range d.serving(front) {
		d.await("an answer of "+uri+" at "+i.name, func() bool {
			return d.journal.has(func(o *operation) bool { return o.by == i.name && o.URI == uri && o.life.From > since && o.succeeded() })
		})
	}
}

// await waits for a condition, and aborts the scenario if the wait times out.
func (d *driver) await(what string, holds func() bool) {
	if !d.poll(patience, holds) {
		must(errors.New("timed out waiting for " + what))
	}
}

// poll waits up to limit for a condition, and reports whether the condition became true.
func (d *driver) poll(limit time.Duration, holds func() bool) bool {
	deadline := time.Now().Add(limit)
	for !holds() {
		if time.Now().After(deadline) {
			return false
		}
		d.sleep(pollInterval)
	}
	return true
}

func (d *driver) sleep(duration time.Duration) {
	select {
	case <-time.After(duration):
	case <-d.ctx.Done():
		must(fmt.Errorf("the day was interrupted: %w", d.ctx.Err()))
	}
}
