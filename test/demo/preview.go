package demo

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/test/demo/app"
)

const (
	previewReady   = 30 * time.Second // the timeout for the replicas to form a cluster and the callees to register
	previewCallers = 3                // the number of callers at each surviving replica
)

// Preview shows rotation and take-over on three replicas in this process, which serve the manifests
// that the pods get later. It needs no Kubernetes and no root.
func (d *Demo) Preview(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	d.Step("Three routers in this process, with the manifests of config/samples")
	replicas, err := router.StartDev(router.DevConfig{
		Replicas:  3,
		Listen:    "127.0.0.1:0",
		Documents: []string{filepath.Join(d.Cluster.Repo, "config/samples")},
		Version:   "demo",
		Logger:    slog.New(slog.DiscardHandler),
	})
	if err != nil {
		return fmt.Errorf("starting three routers: %w", err)
	}
	defer replicas.Close()
	ready, stop := context.WithTimeout(ctx, previewReady)
	defer stop()
	if err := replicas.Ready(ready); err != nil {
		return err
	}
	byName := map[string]*router.Router{}
	routers := app.Routers{Realm: "realm1", URL: func(name string) string { return "ws://" + byName[name].Address() + "/ws" }}
	for _, r := range replicas.Routers {
		name := r.State().Replica
		byName[name] = r
		routers.Names = append(routers.Names, name)
	}

	ended, err := previewCallees(ctx, ready, routers)
	defer func() { cancel(); <-ended }()
	if err != nil {
		return err
	}
	d.Say("alice at %s, then bob at %s, then carol at %s register the procedures.", routers.Names[0], routers.Names[1], routers.Names[2])

	d.Step(rotationTitle)
	turns, err := app.Rotation(ctx, routers, "com.example.rotate", RotationCalls, 1)
	if err != nil {
		return err
	}
	if err := d.showTurns(turns); err != nil {
		return err
	}

	d.Step("first: the router of the active callee is stopped")
	d.Say("alice is the active callee, at %s. Callers at %s and %s call all the time meanwhile:", routers.Names[0], routers.Names[1], routers.Names[2])
	t, err := previewTakeover(ctx, byName[routers.Names[0]], routers)
	if err != nil {
		return err
	}
	d.showTakeover(t)
	return d.Standbys(ctx)
}

// previewCallees starts a callee at each replica and returns when all have registered. They run until ctx
// ends; ended is closed then.
func previewCallees(ctx, ready context.Context, routers app.Routers) (ended <-chan struct{}, err error) {
	var callees []app.Callee
	for i, name := range []string{"alice", "bob", "carol"} {
		callees = append(callees, app.Callee{Name: name, Router: routers.Names[i], Logger: slog.New(slog.DiscardHandler), Procedures: []app.Procedure{
			{URI: "com.example.rotate", Invoke: "roundrobin"},
			{URI: "com.example.primary", Invoke: "first"},
		}})
	}
	registered, all := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(all)
		app.RunCallees(ctx, routers, callees, func() { close(registered) })
	}()
	select {
	case <-registered:
		return all, nil
	case <-ready.Done():
		return all, fmt.Errorf("the callees have not registered within %v: %w", previewReady, ready.Err())
	}
}

// previewTakeover stops a replica while callers at the others call the procedure whose active callee is
// connected to it.
func previewTakeover(ctx context.Context, stopped *router.Router, routers app.Routers) (*Takeover, error) {
	ctx, cancel := context.WithTimeout(ctx, takeoverTimeout)
	defer cancel()
	name := routers.Names[0]
	routers.Names = routers.Names[1:]
	type answer struct {
		callee string
		at     time.Time
	}
	newcomers, stop := make(chan answer, 3), make(chan struct{})
	var (
		load   app.Load
		failed error
	)
	done := make(chan struct{})
	go func() {
		defer close(done)
		load, failed = app.Call(ctx, routers, "com.example.primary", previewCallers, stop, func(callee string) { newcomers <- answer{callee, time.Now()} })
	}()
	end := func() error { close(stop); <-done; return failed }
	next := func() (answer, error) {
		select {
		case a := <-newcomers:
			return a, nil
		case <-done:
		case <-ctx.Done():
		}
		return answer{}, fmt.Errorf("no callee answered com.example.primary: %w", context.Cause(ctx))
	}

	active, err := next()
	if err != nil {
		return nil, errors.Join(err, end())
	}
	time.Sleep(loadBefore)
	at := time.Now()
	stopped.Close()
	standby, err := next()
	if err != nil {
		return nil, errors.Join(err, end())
	}
	time.Sleep(loadAfter)
	if err := end(); err != nil {
		return nil, err
	}
	return &Takeover{Pod: name, Active: active.callee, Standby: standby.callee, After: standby.at.Sub(at), Load: load}, nil
}
