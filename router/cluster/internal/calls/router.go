package calls

import (
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/ordering"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/internal/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// RouteWait is how long a call waits while no callee, or no owner of its rotation, can be reached.
	RouteWait = waiting.RouteWait
	// RoutePause is the pause before another attempt if there is nothing to wait for.
	RoutePause = 5 * time.Millisecond
)

// Router routes calls: at the caller's replica, at the owner of the procedure's slot, and at the
// callee's replica. Calls that do not wait share no exclusive lock. The order of the locks is in doc.go.
type Router struct {
	self  *registry.Member
	table *registry.Table
	Alone bool // there is no network, so no call is ever in transit
	// open are the calls of callers here that are on another replica.
	open openCalls
	// progressive are the callees here that have progressive calls from other replicas.
	progressive registry.Shards[remoteCall, remoteInvocation]
	// streams are the progressive results from callees here to callers on other replicas.
	streams     registry.Shards[remoteCall, *answerStream]
	rooms       waitingRooms
	arbiters    arbiters
	bars        waiting.Bars
	departures  departures
	audits      audits
	unsent      unsentReplies
	invocations invocationIndex
	ordering    *ordering.Keeper
	// balanced are the procedures for which this replica, as the owner, chooses the least busy
	// callee.
	balanced registry.Shards[wamp.ID, *registry.Procedure]
	last     atomic.Uint64
	clock    Clock
	Random   func(n int) int
	// pending calls f with the callee and the caller of each call that a callee here has not
	// answered.
	pending func(f func(Callee, Caller))
	// Eject marks the callee of a record here as ejected until a time, or removes the mark if that is
	// zero.
	Eject func(callee *registry.Record, until time.Time)
	// Memory is the budget of the router for frames that must be copied because they cannot be sent
	// at once.
	Memory *budget.Budget
	// Observe is called, if a test sets it, for each turn of a rotation, with the callees that were
	// skipped. It is called when the owner deals the turn, and when the callee's replica delivers
	// it.
	Observe func(p *registry.Procedure, t registry.Turn, passed []uint64, delivered bool)
	// Displaced is called, if a test sets it, for each call that stays in a queue.
	Displaced func(Caller)
	// Returned is called, if a test sets it, for each call that has come back. See waitingRoom.requeue.
	Returned func(Caller, waiting.Refusal)
}

// Clock is the source of time. Tests replace it.
type Clock interface {
	Now() time.Time
	AfterFunc(d time.Duration, f func())
}

func New(self *registry.Member, t *registry.Table, c Clock, pending func(func(Callee, Caller))) *Router {
	x := &Router{self: self, table: t, clock: c, Random: rand.IntN, pending: pending}
	x.ordering = ordering.NewKeeper(self, t, c, &x.last)
	x.progressive.Init()
	x.streams.Init()
	x.balanced.Init()
	x.rooms.queues.Init()
	x.rooms.byNumber.Init()
	x.arbiters.byKey.Init()
	t.OnCalleesChange = x.calleesChanged
	return x
}

// LastNumber returns a number that is at least that of every call so far.
func (x *Router) LastNumber() uint64 { return x.last.Load() }
