package calls

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/ordering"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Order preserves the order of the calls of one session. The zero value is ready to use.
type Order struct {
	// queued counts the session's waiting calls, which its later calls must not overtake.
	queued waiting.Caller
	// paths tracks the session's calls in flight, by the path that they took.
	paths ordering.Session
}

// deliverInOrder delivers a call that must not overtake its session's earlier calls, which took other paths between routers.
// A marker frame follows the earlier calls on each path, and the parameter behind lists these markers. If any marker has not
// arrived yet, the Callee holds the call until Callee.Release is called. number is the call's number at its caller's router,
// or 0 if the call never left that router.
func (rt *Router) deliverInOrder(to Callee, d *Delivery, behind wire.OrderMarkers, number uint64) error {
	return rt.ordering.Deliver(rt.originOf(d), behind, number, func(early bool) (release func(), err error) {
		if early {
			registration := d.Registration
			ticket := rt.lastNumber.Add(1)
			d.Early = true
			d.Ticket = ticket
			release = func() {
				deferred := to.Release(registration, ticket)
				if deferred != nil {
					rt.clock.AfterFunc(0, deferred)
				}
			}
		}
		return release, to.Deliver(d)
	})
}

// minAwaitPause is the shortest polling interval while waiting for a session's earlier calls to reach their callees.
const minAwaitPause = 100 * time.Microsecond

// AwaitCalls blocks until the calls that a session has already made to the given registration have reached this router's
// callees, or are queued for a full callee. It gives up after waiting.OrderWait. See cluster.Realm.AwaitCalls.
func (rt *Router) AwaitCalls(ctx context.Context, realm string, via *backlog.Via, o *Order, registration wamp.ID) {
	queues := rt.queuesOf(realm)
	routed := func() bool {
		key, _ := rt.table.KeyOf(registration)
		queues.lock(via)
		defer queues.unlock()
		q := queues.machine.Find(key)
		return q == nil || q.Len(waiting.ForCallee) == 0
	}
	arrived := func() bool {
		if !routed() {
			return false
		}
		behind := rt.ordering.RecordLocalCall(&o.paths)
		return rt.ordering.MarkersArrived(behind) && routed() // check again: a call may have been refused and queued meanwhile
	}
	began := time.Now()
	for !arrived() && time.Since(began) < waiting.OrderWait && ctx.Err() == nil {
		via.BeforeWait()
		time.Sleep(max(minAwaitPause, time.Since(began)/4))
	}
}
