package calls

import (
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// slowWorker is a callee that uses MessagePack, and runs convert in place of each conversion.
type slowWorker struct {
	poolWorker
	convert func()
}

func (w *slowWorker) Deliver(*Delivery) error {
	w.convert()
	return nil
}

// A link's reader may wait for all calls that are being delivered, since they hold the send locks. So the large calls that need a
// conversion must wait for their turn before the delivery begins.
func TestManyLargeLocalCallsAreNotConvertedAtOnce(t *testing.T) {
	permits := int64(runtime.GOMAXPROCS(0))
	var converting, delivered atomic.Int64
	var exceeded atomic.Bool
	worker := &slowWorker{convert: func() {
		if converting.Add(1) > permits {
			exceeded.Store(true)
		}
		for range 1000 {
			runtime.Gosched()
		}
		converting.Add(-1)
		delivered.Add(1)
	}}
	x, _, _ := linkedRouter("a", "b")
	p := x.table.FindOrAdd(registry.ProcedureKey{Realm: "realm1", URI: "files.store"})
	x.table.UpdateCallees(p, &registry.Entry{Stamp: 1, Session: 1, Invoke: registry.Single, Member: x.self, Handle: worker}, nil)
	payload := wamp.Payload{Format: wamp.JSON, Args: []byte(`["` + strings.Repeat("x", budget.LargeMessageSize) + `"]`)}

	calls := permits + 20
	var callers sync.WaitGroup
	for range calls {
		callers.Go(func() {
			x.Call(p.Key.Realm, &Call{URI: p.Key.URI, Caller: &countingCaller{}, Payload: payload, Via: new(backlog.Via)})
		})
	}
	callers.Wait()
	if exceeded.Load() {
		t.Errorf("more than %d calls were delivered at once, want at most one for each processor", permits)
	}
	if got := delivered.Load(); got != calls {
		t.Errorf("%d calls were delivered, want %d", got, calls)
	}
}
