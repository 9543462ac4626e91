package simulation

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// cacheReads counts the lists that the operator requests from its cache, and all objects that it gets from there.
type cacheReads struct{ lists, objects atomic.Int64 }

// work is a reading of cacheReads.
type work struct{ lists, objects int64 }

type countingReader struct {
	client.Reader
	reads *cacheReads
}

func (r countingReader) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	r.reads.objects.Add(1)
	return r.Reader.Get(ctx, key, object, options...)
}

func (r countingReader) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	err := r.Reader.List(ctx, list, options...)
	r.reads.lists.Add(1)
	r.reads.objects.Add(int64(meta.LenList(list)))
	return err
}

// readsOfBurst changes n WampProcedures, evenly spread over five seconds. It returns the operator's reads until it is at rest.
func (sim *simulator) readsOfBurst(n int, change func(key)) work {
	const seconds = 5
	sim.cacheReads.lists.Store(0)
	sim.cacheReads.objects.Store(0)
	for i := range n {
		change(key{"wampprocedures", fmt.Sprint("p", i)})
		sim.mu.Unlock()
		time.Sleep(seconds * time.Second / time.Duration(n))
		sim.mu.Lock()
	}
	sim.wait(10 * time.Second)
	return work{sim.cacheReads.lists.Load(), sim.cacheReads.objects.Load()}
}

// The operator passes over a namespace or a WampCluster a few times a second at most, however many resources change meanwhile.
func TestWorkGrowsLinearlyWithABurstOfProcedures(t *testing.T) {
	const few, many = 30, 150
	simulate(t, 1, func(sim *simulator) {
		ref := v1alpha1.ClusterReference{Name: sim.startCluster(3).name}
		sim.replace(key{"wamprealms", "realm1"}, "spec", v1alpha1.WampRealmSpec{ClusterRef: ref, Realm: "realm1"})
		sim.wait(10 * time.Second)
		create := func(k key) {
			sim.replace(k, "spec", v1alpha1.WampProcedureSpec{ClusterRef: ref, Realm: "realm1", URI: "com.shop." + k.name, Invoke: v1alpha1.InvokeFirst})
		}
		remove := func(k key) {
			status := decode[v1alpha1.WampProcedure](sim.objects[k]).Status
			if !meta.IsStatusConditionTrue(status.Conditions, v1alpha1.ConditionProgrammed) {
				sim.t.Fatalf("%s is not programmed: %+v", k.name, status.Conditions)
			}
			sim.remove(k)
		}
		compare := func(what string, small, large work) {
			sim.t.Logf("%s: %+v for %d procedures, %+v for %d", what, small, few, large, many)
			if large.objects > 6*small.objects {
				sim.t.Errorf("%s: five times the procedures need more than six times the objects", what)
			}
			if large.lists > 2*small.lists {
				sim.t.Errorf("%s: five times the procedures need more than twice the lists", what)
			}
		}
		createdFew := sim.readsOfBurst(few, create)
		deletedFew := sim.readsOfBurst(few, remove)
		createdMany := sim.readsOfBurst(many, create)
		deletedMany := sim.readsOfBurst(many, remove)
		compare("creation", createdFew, createdMany)
		compare("deletion", deletedFew, deletedMany)
	})
}
