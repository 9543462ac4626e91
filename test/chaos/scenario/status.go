package scenario

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
	"github.com/wamp-operator/wamp-operator/test/internal/diagnosis"
)

// faultList has the faults from which the replicas have yet to recover. It is safe for concurrent use.
type faultList struct {
	mu  sync.Mutex
	all []diagnosis.Fault
}

// add adds a fault of a replica, or of the link between two.
func (l *faultList) add(replicas ...*lab.Replica) {
	l.mu.Lock()
	defer l.mu.Unlock()
	fault := diagnosis.Fault(names(replicas))
	if !slices.ContainsFunc(l.all, func(known diagnosis.Fault) bool { return slices.Equal(known, fault) }) {
		l.all = append(l.all, fault)
	}
}

func (l *faultList) clear() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = nil
}

func (l *faultList) get() []diagnosis.Fault {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.all
}

// runWatched runs the scenario while package diagnosis checks that `wamp status` reports each fault that keeps
// affecting calls.
func (r *Run) runWatched(ctx context.Context) error {
	stop := diagnosis.Watch(ctx, diagnosis.Harness{
		Harmed: r.harmed,
		Faults: r.faults.get,
		Status: func() (diagnosis.Status, error) { return r.lab.Status(ctx, r.cfg.Wamp) },
	})
	failed := r.scenario.run(ctx, r)
	judged, err := stop()
	r.note("the status was judged %d times while calls hung or failed", judged)
	if err != nil {
		r.broken("%v", err)
	}
	if r.scenario.Healthy {
		r.expectHealthy(ctx)
	}
	return failed
}

func (r *Run) harmed(since time.Time) bool {
	return r.loadState.Harmed(since, diagnosis.HangsAfter) || r.paths != nil && r.paths.Harmed(since, diagnosis.HangsAfter)
}

func (r *Run) expectHealthy(ctx context.Context) {
	r.expectStatus(ctx, func(s diagnosis.Status) error { return s.CheckHealthySince(time.Time{}) })
}

// expectNamed checks that `wamp status` reports the fault that began at the given time, even if no call is affected at
// present.
func (r *Run) expectNamed(ctx context.Context, began time.Time) {
	r.expectStatus(ctx, func(s diagnosis.Status) error { return s.Since(began).CheckNames(r.faults.get()...) })
}

func (r *Run) expectStatus(ctx context.Context, check func(diagnosis.Status) error) {
	status, err := r.lab.Status(ctx, r.cfg.Wamp)
	if err == nil {
		r.note("the status says %q", status)
		err = check(status)
	}
	if err != nil {
		r.broken("%v", err)
	}
}
