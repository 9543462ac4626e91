package calls

import (
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/ordering"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// RetryInterval is the polling interval for retries that no event can trigger.
const RetryInterval = 5 * time.Millisecond

// Router routes the calls of one router. It sends the calls of local callers, delivers calls to local callees, and chooses
// callees for the whole cluster for the procedures assigned to it. Its exported fields must be set before the first call.
type Router struct {
	self  *registry.Member
	table *registry.Table
	clock Clock
	// lastNumber is the last sequence number assigned to a call, or to a control frame that keeps calls in order. Numbers are
	// never reused, and a later call of a session has a larger number.
	lastNumber atomic.Uint64
	ordering   *ordering.Sequencer

	// State for local callers. A call is in at most one of open and queued; see callState.

	// open holds the calls in flight. Code that removes a call must answer it or route it again.
	open      openCalls
	queued    allQueues
	sendLocks sendLocks
	// ownerLookups remembers where calls without a known callee were sent, so that later calls do not overtake them. Such
	// calls go to the router responsible for the procedure. There is one entry, the latest, per hash bucket of procedures;
	// see formerowner.go.
	ownerLookups [registry.SlotCount]atomic.Pointer[ownerLookup]

	// State for the procedures whose callees this router chooses for the whole cluster.

	// leastBusyProcedures holds the procedures whose loads are tracked for LeastBusy. It may also contain procedures that were removed.
	leastBusyProcedures registry.Shards[wamp.ID, *registry.Procedure]
	// newBalancers counts the procedures whose LeastBusy load tracking has begun since removed procedures were last cleaned
	// up.
	newBalancers atomic.Int64

	// State for local callees.

	// eachOpenInvocation calls f with the callee and the caller of each call that a local callee has not answered. The dealer tracks
	// those calls, so this package keeps no list of its own.
	eachOpenInvocation func(f func(Callee, Caller))
	invocations        invocationIndex
	orphanChecks       orphanChecks
	arbiters           arbiters
	orderGuard         waiting.OrderGuard
	unsent             unsentReplies
	// progressive holds the progressive calls from other routers, from their first piece to their final answer.
	progressive registry.Shards[remoteCall, remoteInvocation]
	// streams holds the calls from other routers, from their first progressive result to their final answer.
	streams registry.Shards[remoteCall, *answerStream]

	// Standalone is true if the router runs without a cluster, so no call is ever sent to another router.
	Standalone bool
	// Random returns a random number in [0, n).
	Random func(n int) int
	// Eject marks a local callee as ejected until the given time. A zero time ends the ejection.
	Eject func(callee *registry.Record, until time.Time)
	// Memory is the budget for copies of frames that cannot be sent or handled at once.
	Memory *budget.Budget

	// Observe is a test hook for round-robin calls. It is called when a router chooses the callee for the whole cluster, and
	// when the callee's router delivers the call, or the owner counts a held call's turn. passed identifies the skipped callees.
	Observe func(p *registry.Procedure, t registry.Turn, passed []uint64, delivered bool)
	// OnQueued is a test hook, called for each call that has to wait in a queue.
	OnQueued func(Caller)
	// OnRequeued is a test hook, called for each refused, declined or lost call that is routed again. See realmQueues.requeue.
	OnRequeued func(Caller, waiting.Refusal)
}

// Clock is the source of time. Tests replace it.
type Clock interface {
	Now() time.Time
	// ReadTime returns when the goroutine of via read the messages that it is handling, which saves reading the clock for
	// each call. It returns Now if via is nil.
	ReadTime(via *backlog.Via) time.Time
	AfterFunc(d time.Duration, f func())
}

// New returns a Router that finds callees in t. pending must call its argument for each call that a local callee has not
// answered.
func New(self *registry.Member, t *registry.Table, c Clock, pending func(func(Callee, Caller))) *Router {
	x := &Router{self: self, table: t, clock: c, Random: rand.IntN, eachOpenInvocation: pending}
	x.ordering = ordering.NewSequencer(self, t, c, &x.lastNumber)
	x.progressive.Init()
	x.streams.Init()
	x.leastBusyProcedures.Init()
	x.queued.ids.Init()
	x.queued.byNumber.Init()
	x.arbiters.byKey.Init()
	t.OnCalleesChange = x.calleesChanged
	return x
}

// LastNumber returns an upper bound of the sequence numbers of all calls so far.
func (rt *Router) LastNumber() uint64 { return rt.lastNumber.Load() }
