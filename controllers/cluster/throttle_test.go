package cluster

import (
	"context"
	"errors"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// A single change is compiled at once. Fifty changes per second for 100 s cause only a few dozen compilations. After a pause,
// the next change is compiled at once again.
func TestPace(t *testing.T) {
	now := time.Unix(1000, 0)
	var p throttle
	compilations := 0
	for range 5000 {
		if p.remainingDelay(now) == 0 {
			p.recordCompilation(now)
			compilations++
		}
		now = now.Add(20 * time.Millisecond)
	}
	if compilations < 40 || compilations > 70 {
		t.Errorf("%d compilations in 100 s of changes, want 40 to 70", compilations)
	}
	now = now.Add(5 * time.Second)
	if wait := p.remainingDelay(now); wait != 0 {
		t.Errorf("the first change after a pause waits %s, want 0", wait)
	}
	p.recordCompilation(now)
	if wait := p.remainingDelay(now); wait != throttleMin {
		t.Errorf("the second change after a pause waits %s, want %s", wait, throttleMin)
	}
}

func TestNewGenerationIsNotPaced(t *testing.T) {
	errCompiling := errors.New("the compilation has begun")
	r := &Reconciler{Client: interceptor.NewClient(nil, interceptor.Funcs{
		List: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error {
			return errCompiling
		},
	})}
	for generation, want := range map[int64]error{1: nil, 2: errCompiling} {
		s := &scope{cluster: &v1alpha1.WampCluster{}, memory: &clusterState{generation: 1, compiled: &snapshot.Snapshot{}}, now: time.Unix(1000, 0)}
		s.cluster.Generation = generation
		s.memory.dirty.Store(true)
		s.memory.throttle.recordCompilation(s.now)
		err := r.compileSnapshot(t.Context(), s)
		if !errors.Is(err, want) {
			t.Errorf("generation %d: compileSnapshot = %v, want %v", generation, err, want)
		}
	}
}
