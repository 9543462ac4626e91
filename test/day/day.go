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
	// patience bounds each wait. It only ends a step that would otherwise hang.
	patience = 90 * time.Second
	// eventPatience bounds the wait for events. A gap notice comes ten seconds after the loss of a router.
	eventPatience = 20 * time.Second
	pollInterval  = 100 * time.Millisecond
	// replicas is the number of instances of each program.
	replicas = 2
)

// Options describe one day.
type Options struct {
	Programs Programs
	Settings Settings
	Seed     uint64
	// Scenarios are names from [Scenarios]. The seed decides their order.
	Scenarios []string
	// Timed also judges the times of take-overs and stops, which needs a machine that is not overloaded.
	Timed bool
	// Reports also compares what clients see with `wamp status`, `wamp events` and the page. It needs routers of 0.6.0 or later.
	Reports bool
	// Dir is an empty folder for the files and logs of all processes. journal.log has all records and actions.
	Dir string
	// Report gets the row of each step when the step has ended.
	Report func(Row)
}

// day is the state of one run. Only the goroutine of Run uses it.
type day struct {
	Options
	ctx     context.Context
	journal *journal
	// platform is a value of processes or pods. routers is nil with pods.
	platform platform
	routers  *routers
	// instances are all processes of the shop so far, in the order of their start.
	instances []*instance
	// original is the manifest with which each scenario begins and ends. manifest is the one that routers serve.
	original, manifest *manifest
	exceptions         exceptions

	// scenario is the name of the current scenario, to which random belongs. row belongs to the current step.
	scenario string
	random   *rand.Rand
	row      *Row
	// judged is the time until which the records have been judged.
	judged time.Duration
	tally  tally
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
	// startRouters returns when the routers serve the original manifest.
	startRouters()
	// startServices returns when each service has all its instances of the first release.
	startServices()
	// connection returns the variables with which a program on this machine connects.
	connection(program string) []string
	// serve returns when all routers serve a manifest that differs from their last one.
	serve(m *manifest)
	// replace replaces all instances of a service, and returns when the old ones have ended.
	replace(service string, release Release)
	// stall begins the rollout of a release whose readiness gate stays closed, and undoes it after a time.
	stall(service string, release Release, duration time.Duration)
	// reset restores the state with which a scenario begins, after one has been aborted.
	reset()
}

// Run runs a day, and ends all its processes. It returns an error if it could not run all scenarios. Violations are reported in the
// rows.
func Run(ctx context.Context, o Options) error {
	d := &day{Options: o, routers: &routers{program: o.Programs.Router, dir: o.Dir, secure: o.Settings == Production}}
	d.platform = processes{d}
	defer d.routers.killAll()
	return d.run(ctx, d.plan())
}

func (d *day) run(ctx context.Context, plan []scenario) error {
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

func (d *day) plan() []scenario {
	plan := slices.Clone(scenarios)
	rand.New(rand.NewPCG(d.Seed, 0)).Shuffle(len(plan), func(i, j int) { plan[i], plan[j] = plan[j], plan[i] })
	return slices.DeleteFunc(plan, func(s scenario) bool { return !slices.Contains(d.Scenarios, s.name) })
}

// open starts the routers and the shop. The fronts subscribe before any event is published.
func (d *day) open() {
	d.platform.startRouters()
	for range replicas {
		d.launch(front, firstRelease)
	}
	d.await("the fronts to subscribe", func() bool {
		return len(d.journal.find(func(o *operation) bool { return o.Kind == kindReady })) == replicas
	})
	d.platform.startServices()
	for _, i := range d.serving(front) {
		d.tell(i, "open")
	}
	d.judged = d.settle()
}

func (d *day) runScenario(s scenario) {
	d.scenario = s.name
	name := fnv.New64a()
	_, _ = name.Write([]byte(s.name)) // a hash never fails
	d.random = rand.New(rand.NewPCG(d.Seed, name.Sum64()))
	if attempt(func() { s.run(d) }) != nil {
		must(d.ctx.Err())
		d.journal.notef("reset")
		d.platform.reset()
		d.judged = d.settle()
		d.exceptions = exceptions{}
		d.retally()
	}
}

// step performs an action, waits for its consequences, and reports its row. If the action aborts, so does step.
func (d *day) step(name string, action func()) {
	d.journal.notef("step %s", name)
	d.row = &Row{Scenario: d.scenario, Step: name}
	d.exceptions.beginStep()
	v := &verdict{row: d.row, step: judge.Since(d.judged), exceptions: &d.exceptions, timed: d.Timed}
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
		v.step.To = d.journal.now() - time.Second // the last events are still on their way
		v.operations = d.journal.find(func(*operation) bool { return true })
	}
	d.checkInstances()
	v.judge()
	if err == nil {
		d.compareReports(v)
	}
	d.judged = v.step.To
	d.journal.notef("verdict %+v", *d.row)
	d.Report(*d.row)
	must(err)
}

// settle waits until both jobs run, each front is served, and all earlier requests but the endless streams have ended.
// It returns the time.
func (d *day) settle() time.Duration {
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
	// A handover that has waited for a long call goes on now.
	for _, service := range services {
		d.awaitJob(service)
	}
	return d.journal.now()
}

// awaitAnswers waits until each front has had an answer to a call that began after a time.
func (d *day) awaitAnswers(uri string, since time.Duration) {
	for _, i := range d.serving(front) {
		d.await("an answer of "+uri+" at "+i.name, func() bool {
			return d.journal.has(func(o *operation) bool { return o.by == i.name && o.URI == uri && o.life.From > since && o.succeeded() })
		})
	}
}

// await waits for a condition, and aborts the scenario after patience.
func (d *day) await(what string, holds func() bool) {
	if !d.poll(patience, holds) {
		must(errors.New("timed out waiting for " + what))
	}
}

// poll reports whether a condition has held within a time.
func (d *day) poll(limit time.Duration, holds func() bool) bool {
	deadline := time.Now().Add(limit)
	for !holds() {
		if time.Now().After(deadline) {
			return false
		}
		d.sleep(pollInterval)
	}
	return true
}

func (d *day) sleep(duration time.Duration) {
	select {
	case <-time.After(duration):
	case <-d.ctx.Done():
		must(fmt.Errorf("the day was interrupted: %w", d.ctx.Err()))
	}
}
