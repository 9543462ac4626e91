package figures

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
)

const (
	fleetServices   = 1000
	fleetProcedures = 5
	// untouchedURI is the procedure of the service that no edit changes.
	untouchedURI = "figures.untouched.work"

	// idleShare is the target for the CPU use of an idle router. untouchedDelay is the target for the longest call of
	// the service that no edit changes.
	idleShare      = 0.15
	untouchedDelay = 250 * time.Millisecond
)

// fleet is a set of many WampServices with default settings, each with two instances and a background job.
type fleet struct {
	*cluster
	bench *Bench
	// running is the number of jobs that run, and begun the number of all that have begun.
	running, begun atomic.Int64
	// lost counts the jobs that have lost their lease before they could finish.
	lost atomic.Int64
}

// manyServices measures a fleet of services twice: with one session for each instance, and with two sessions that serve
// all services.
func manyServices(ctx context.Context, b *Bench) ([]Row, error) {
	var rows []Row
	for _, shape := range []struct {
		name       string
		perSession int
	}{{"each instance in a session of its own", 1}, {"all served by two sessions", fleetServices}} {
		title := fmt.Sprintf("%s services of %d procedures, %s", grouped(fleetServices), fleetProcedures, shape.name)
		measured, err := b.measureFleet(ctx, title, shape.perSession)
		rows = append(rows, measured...)
		if err != nil {
			return rows, fmt.Errorf("%s: %w", shape.name, err)
		}
	}
	return rows, nil
}

// fleetDocuments returns documents with count services whose names begin with prefix, and the one service that no edit
// changes.
func fleetDocuments(prefix string, count int) []any {
	document := func(kind, name string, spec fields) fields {
		return fields{"apiVersion": v1alpha1.GroupVersion.String(), "kind": kind, "metadata": fields{"name": name}, "spec": spec}
	}
	service := func(name string, procedures fields) fields {
		return document("WampService", name, fields{"clusterRef": fields{"name": "figures"}, "realm": realm, "procedures": []fields{procedures}})
	}
	documents := []any{
		openRealm(),
		document("WampCluster", "figures", fields{"replicas": 3, "partitionPolicy": "Majority"}),
		service("untouched", fields{"uri": untouchedURI}),
	}
	for i := range count {
		documents = append(documents, service(fmt.Sprint(prefix, i), fields{"uri": fmt.Sprintf("figures.s%d.", i), "match": "prefix"}))
	}
	return documents
}

func (b *Bench) measureFleet(ctx context.Context, title string, perSession int) ([]Row, error) {
	c, err := started(b.prepareLab(ctx, lab.Config{Replicas: 3, Direct: true, Documents: fleetDocuments("", 0), DrainTimeout: 20 * time.Second}))
	if err != nil {
		return nil, err
	}
	defer c.close()
	f := &fleet{cluster: c, bench: b}
	stop, err := f.startInstances(perSession)
	defer stop()
	if err != nil {
		return nil, err
	}

	var creating, renaming, restarting disturbance
	err = f.watch(&creating, 0, func() error { return f.declare("created") })
	if err != nil {
		return nil, fmt.Errorf("creating the services: %w", err)
	}
	share, err := f.idleShare()
	if err != nil {
		return nil, err
	}
	rows := []Row{
		{title + ": processor time of an idle router (the most)", "≤ 15 % of a core", fmt.Sprintf("%.1f %%", 100*share), aim(share <= idleShare)},
		creating.row("all are created"),
	}
	err = f.watch(&renaming, 0, func() error { return f.declare("renamed") })
	if err != nil {
		return rows, fmt.Errorf("renaming the services: %w", err)
	}
	rows = append(rows, renaming.row("all are renamed"))
	for i, r := range f.Replicas {
		err = f.watch(&restarting, i+1, func() error { return f.restart(r) })
		if err != nil {
			return rows, fmt.Errorf("restarting %s: %w", r.Name, err)
		}
	}
	lost := f.lost.Load()
	return append(rows, restarting.row("rolling restart"), Row{"... their own jobs that lost the lease before they had finished", "0", grouped(lost), promise(lost == 0)}), nil
}

// startInstances starts two instances of each service, at different routers. stop ends them, also after an error.
func (f *fleet) startInstances(perSession int) (stop func(), err error) {
	ctx, cancel := context.WithCancel(f.ctx)
	var jobs sync.WaitGroup
	var sessions []*client.Client
	stop = func() {
		for _, session := range sessions {
			session.Close()
		}
		cancel()
		jobs.Wait()
	}
	for instance := range 2 {
		for service := range fleetServices {
			if service%perSession == 0 {
				session, err := f.connect(service+instance, fmt.Sprintf("s%d-%d", service, instance))
				if err != nil {
					return stop, err
				}
				sessions = append(sessions, session)
			}
			var registration *client.Registration
			for procedure := range fleetProcedures {
				uri := fmt.Sprintf("figures.s%d.p%d", service, procedure)
				registration, err = sessions[len(sessions)-1].Register(ctx, uri, number(1), client.Options{"invoke": "first"})
				if err != nil {
					return stop, fmt.Errorf("registering %s: %w", uri, err)
				}
			}
			// The error can be ignored, because awaitJobs reports a job that does not run.
			jobs.Go(func() { _ = registration.WhileActive(ctx, f.job) })
		}
	}
	return stop, nil
}

// connect connects to a router, and to the next one when that stops.
func (f *fleet) connect(router int, instance string) (*client.Client, error) {
	config := client.Config{Realm: realm, Instance: instance, NetDial: f.Dial, OnError: func(error) {}}
	for i := range f.Replicas {
		config.Addresses = append(config.Addresses, "tcp://"+f.Replicas[(router+i)%len(f.Replicas)].Address)
	}
	ctx, cancel := context.WithTimeout(f.ctx, answerTimeout)
	defer cancel()
	return client.Dial(ctx, config)
}

func (f *fleet) job(ctx context.Context, lease *client.Lease) {
	f.begun.Add(1)
	f.running.Add(1)
	<-ctx.Done()
	f.running.Add(-1)
	if lease.Context().Err() != nil {
		f.lost.Add(1)
	}
}

// declare declares the services under new names, and waits until their jobs have begun again.
func (f *fleet) declare(prefix string) error {
	before := f.begun.Load()
	err := f.Declare(fleetDocuments(prefix, fleetServices)...)
	if err != nil {
		return err
	}
	return f.awaitJobs(before + fleetServices)
}

func (f *fleet) restart(r *lab.Replica) error {
	before := member(r)
	err := r.Terminate()
	if err != nil {
		return err
	}
	err = f.startAgain(r, before)
	if err != nil {
		return err
	}
	return errors.Join(f.awaitJobs(0), f.agree())
}

// awaitJobs waits until the jobs of all services run, and a number of jobs have begun.
func (f *fleet) awaitJobs(begun int64) error {
	start := time.Now()
	for f.running.Load() != fleetServices || f.begun.Load() < begun {
		if time.Since(start) > time.Minute {
			return fmt.Errorf("%d of %d jobs run after a minute, and %d have not begun again", f.running.Load(), fleetServices, max(0, begun-f.begun.Load()))
		}
		err := f.pause(20 * time.Millisecond)
		if err != nil {
			return err
		}
	}
	f.bench.logf("all jobs run after %s", short(time.Since(start)))
	return nil
}

// idleShare returns the largest share of a processor that a router uses while leases are renewed and no calls are made.
func (f *fleet) idleShare() (most float64, err error) {
	const counted = 20 * time.Second
	err = f.pause(5 * time.Second) // Let the standbys finish their setup, so that the routers are idle.
	if err != nil {
		return 0, err
	}
	before := map[*lab.Replica]time.Duration{}
	for _, r := range f.Replicas {
		before[r], err = processorTime(r)
		if err != nil {
			return 0, err
		}
	}
	start := time.Now()
	err = f.pause(counted)
	if err != nil {
		return 0, err
	}
	for _, r := range f.Replicas {
		after, err := processorTime(r)
		if err != nil {
			return 0, err
		}
		most = max(most, float64(after-before[r])/float64(time.Since(start)))
	}
	return most, nil
}

func (d *disturbance) row(what string) Row {
	return Row{
		What: "... " + what + ": leases that an untouched service lost, and its longest call",
		Aim:  "0; < 250 ms",
		Measured: fmt.Sprintf("%d; %s, and %s of %s calls failed",
			d.StoppedJobs, short(d.Longest), grouped(d.Failed), grouped(d.Calls)),
		Verdict: max(promise(d.StoppedJobs == 0 && d.Failed == 0), aim(d.Longest < untouchedDelay)),
	}
}
