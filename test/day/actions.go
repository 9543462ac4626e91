package day

import (
	"bytes"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
)

// startLongCalls starts long-running calls at a random front end, so that the next action happens while they are open. It starts no
// report while another is running.
func (d *driver) startLongCalls() {
	fronts := d.serving(front)
	caller := fronts[d.random.IntN(len(fronts))]
	report := d.random.IntN(3) > 0
	lead := d.upTo(4 * time.Second)
	if report && !d.journal.has(func(o *operation) bool { return o.Kind == kindCall && o.URI == uriReport && o.open() }) {
		d.requestCall(caller, "report", uriReport)
		d.sleep(lead)
	}
	if d.random.IntN(2) > 0 {
		d.requestCall(caller, "download", uriCatalog)
	}
}

func (d *driver) upTo(limit time.Duration) time.Duration {
	return time.Duration(d.random.Int64N(int64(limit)))
}

// requestCall sends a command to a front-end process, and returns the ID of the call that the process makes.
func (d *driver) requestCall(caller *instance, command, uri string) string {
	isCall := func(o *operation) bool { return o.by == caller.name && o.URI == uri }
	earlier := len(d.journal.find(isCall))
	d.sendCommand(caller, command)
	d.await(caller.name+" to call "+uri, func() bool { return len(d.journal.find(isCall)) > earlier })
	return d.journal.find(isCall)[earlier].ID
}

// call makes a front end call a procedure, and waits for the answer. The step's checks treat this call like any other.
func (d *driver) call(uri string) {
	id := d.requestCall(d.serving(front)[0], "call "+uri, uri)
	ended := func(o *operation) bool { return o.ID == id && !o.open() }
	d.await("the end of the call of "+uri, func() bool { return d.journal.has(ended) })
}

// awaitJob waits until an instance runs the job of a service, and returns its name.
func (d *driver) awaitJob(service string) string {
	var holder string
	d.await("the job of "+service+" to run", func() bool {
		holder = d.journal.jobHolder(service)
		return holder != ""
	})
	return holder
}

// active waits until an instance runs the job of a service, and returns that instance.
func (d *driver) active(service string) *instance {
	holder := d.awaitJob(service)
	return d.instances[slices.IndexFunc(d.instances, func(i *instance) bool { return i.name == holder })]
}

// awaitSuccessor waits until the job of former's service runs in another instance.
func (d *driver) awaitSuccessor(former *instance) {
	d.await("the job to leave "+former.name, func() bool {
		holder := d.journal.jobHolder(former.program)
		return holder != "" && holder != former.name
	})
}

// start starts an instance, and waits until it has registered.
func (d *driver) start(service string, release Release) *instance {
	i := d.launch(service, release)
	d.awaitRegistered(i)
	return i
}

// awaitRegistered waits until an instance has registered its declared procedures, as a pod's readiness gate does.
func (d *driver) awaitRegistered(i *instance) {
	declared := slices.DeleteFunc(i.release.procedures(i.program), func(uri string) bool { return !d.manifest.declares(uri) })
	d.await(i.name+" to register", func() bool {
		if !i.Running() {
			must(fmt.Errorf("%s has ended before it registered: %v", i.name, i.Cmd.ProcessState))
		}
		return d.routers.lookUp(i.name).Procedures >= len(declared)
	})
}

// scaleUp starts instances until a service has all its replicas.
func (d *driver) scaleUp(service string, release Release) {
	for len(d.serving(service)) < replicas {
		d.start(service, release)
	}
}

// terminate sends SIGTERM to an instance, and does not wait for it.
func (d *driver) terminate(i *instance) {
	d.journal.notef("SIGTERM to %s", i.name)
	if d.journal.jobHolder(i.program) == i.name {
		d.expectStop(i.program)
	}
	i.signal(syscall.SIGTERM)
}

// expectStop allows the job pause that SIGTERM causes at the instance with the job. The job ends at once. A standby starts
// it only after the open calls that the routers wait for, whereas another worker of a pool does not wait.
func (d *driver) expectStop(service string) {
	if service == stock {
		d.expectHandover(service, leaseTakeOver)
		return
	}
	d.expectHandover(service, d.jobPause(service, finishWithin))
}

// jobPause returns how long a handover may interrupt a service's job. undeclared is the limit for a service that does not
// set duringHandover on its long calls.
func (d *driver) jobPause(service string, undeclared time.Duration) time.Duration {
	if service == orders {
		return declaredPause
	}
	return undeclared
}

// expectHandover allows the job pause and the ended streams that a planned handover, starting now, may cause.
func (d *driver) expectHandover(service string, jobPause time.Duration) {
	d.exceptions.allowJobPause(service, jobPause)
	d.exceptions.allowDeadline(d.journal.now())
}

// awaitExit waits for terminated instances, which have to end cleanly within the grace period.
func (d *driver) awaitExit(instances ...*instance) {
	for _, i := range instances {
		if d.Timed && !d.poll(gracePeriod-time.Since(i.signaled), func() bool { return !i.Running() }) {
			d.row.violatef("%s still runs %v after SIGTERM", i.name, gracePeriod)
		}
		d.await(i.name+" to exit", func() bool { return !i.Running() })
		if !i.Cmd.ProcessState.Success() {
			d.row.violatef("%s has ended with %v after SIGTERM", i.name, i.Cmd.ProcessState)
		}
	}
}

func (d *driver) stop(instances ...*instance) {
	for _, i := range instances {
		d.terminate(i)
	}
	d.awaitExit(instances...)
}

// rollOut replaces the instances of a service while long work is open.
func (d *driver) rollOut(service string, release Release) {
	d.startLongCalls()
	d.journal.notef("roll out %s of %s", release.Name, service)
	d.expectStop(service)
	d.platform.replace(service, release)
}

// crash kills an instance. If the instance has served, its open calls are allowed to fail, and later calls to wait until its
// lease expires.
func (d *driver) crash(i *instance) {
	d.journal.notef("SIGKILL to %s", i.name)
	killed := d.journal.now()
	i.kill()
	f := d.exceptions.addFault(killed, hitsNothing)
	f.kill = true
	if d.hasWorked(i) {
		f.hits = lostWith(i.program)
		d.exceptions.allowJobPause(i.program, leaseTakeOver)
		d.exceptions.wait = max(d.exceptions.wait, leaseTakeOver)
	}
	d.await("the routers to miss "+i.name, func() bool { return d.routers.lookUp(i.name).Instance == "" })
	f.during.To = d.journal.now()
}

func (d *driver) hasWorked(i *instance) bool {
	return d.journal.has(func(o *operation) bool {
		return o.by == i.name && o.life.From > i.started && (o.Kind == kindHandler || o.Kind == kindJob)
	})
}

// restartRouter replaces a router as a rolling update does.
func (d *driver) restartRouter(i int) {
	d.journal.notef("SIGTERM to %s", routerName(i))
	for _, service := range services {
		d.expectHandover(service, d.jobPause(service, drainTimeout))
	}
	must(d.routers.processes[i].Terminate(patience))
	d.journal.notef("start %s", routerName(i))
	must(d.routers.startAll())
}

// crashRouter kills a router, and starts it again. The requests that were open then may fail, unless they are idempotent.
func (d *driver) crashRouter(i int) {
	d.journal.notef("SIGKILL to %s", routerName(i))
	f := d.exceptions.addFault(d.journal.now(), func(o *operation) bool { return !o.Idempotent })
	f.kill = true
	f.router = true
	must(d.routers.processes[i].Kill())
	defer d.watchStatus(i)()
	d.exceptions.wait = leaseTakeOver + routerTakeOver
	for _, service := range services {
		d.exceptions.allowJobPause(service, d.exceptions.wait)
	}
	// A client can send a request into its dead connection until it has noticed the loss.
	noticed := d.journal.now() + slack
	d.awaitAnswers(uriPlace, f.during.From)
	f.during.To = d.journal.now()
	if d.Timed {
		f.during.To = min(f.during.To, noticed)
	}
	d.journal.notef("start %s", routerName(i))
	must(d.routers.startAll())
}

// edit changes the manifest, and waits until the routers serve it.
func (d *driver) edit(change func(*manifest)) {
	next := d.manifest.clone()
	change(next)
	before, err := d.manifest.documents()
	must(err)
	after, err := next.documents()
	must(err)
	d.manifest = next
	if !bytes.Equal(before, after) {
		d.platform.serve(next)
	}
}

func (d *driver) restoreManifest() {
	d.edit(func(m *manifest) { *m = *d.original.clone() })
}

// wamp runs the wamp command as an administrator, and returns its standard output. An error includes both output streams.
func (d *driver) wamp(args ...string) (string, error) {
	cmd := exec.CommandContext(d.ctx, d.Programs.Wamp, args...)
	cmd.Env = d.env("wamp")
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("wamp %s: %w: %s", strings.Join(args, " "), err, strings.TrimSpace(string(out)+stderr.String()))
	}
	return string(out), err
}

// allowMissingJob allows the job of a service to pause for any length of time in the current step.
func (d *driver) allowMissingJob(service string) { d.exceptions.allowJobPause(service, judge.Forever) }
