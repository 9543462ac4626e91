package dealer

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/calllog"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/internal/tracing"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Dealer is the dealer of one realm on this router.
type Dealer struct {
	// refusedInMinority is the set of ids of the sessions that had a call refused while this router could not reach a
	// majority.
	refusedInMinority sync.Map
	// undecided is the set of ids of the sessions that had a REGISTER refused because the routers could not decide on it.
	undecided sync.Map

	realm  Realm
	name   string
	meta   MetaProcedures
	limits Limits
	// memoryLimit is the number of bytes that a session's calls may use before its next call waits.
	memoryLimit int64
	counts      counts
	hasTimeouts atomic.Bool // a procedure of the realm has a declared timeout
	// concurrency maps registration ids to declared concurrency limits; see SetConcurrency.
	concurrency         atomic.Pointer[map[wamp.ID]int]
	waitingForMemory    keyedCounter[string]  // calls that wait for memory, by URI
	openAfterUnregister keyedCounter[wamp.ID] // open invocations of removed registrations
	// abandonedInvocations counts each callee's unanswered invocations whose callers no longer wait, so that KeptPlaces can
	// list them without visiting all sessions.
	abandonedInvocations keyedCounter[*calleeSide]
	stats                atomic.Pointer[procedureStatsIndex]       // call statistics; see SetDeclared
	tracer               *tracing.Tracer                           // nil if tracing is off
	traffic              atomic.Pointer[map[wamp.ID]*trafficStats] // statistics by spec.traffic entry; see SetTraffic
	drainTimeout         time.Duration                             // how long a stopping router waits for open calls
	log                  callLog
	endedCalls           *calllog.Log // failed and slow calls; nil if they are not recorded
	endWatchers          endWatchers
	elected              electedCallees
	// resending is held while the copy of a call is taken for another delivery, so that a resend finds the copy of a call that
	// is just being duplicated.
	resending sync.Mutex
}

// New returns the dealer of a realm. meta answers the calls of procedures that begin with "wamp.", and may be nil.
func New(name string, realm Realm, meta MetaProcedures, limits Limits) *Dealer {
	return &Dealer{realm: realm, name: name, meta: meta, limits: limits, memoryLimit: limits.memoryLimit()}
}

// counts holds a realm's counters of canceled, timed-out, rerouted, resent, refused and queued requests. The events are
// rare, so all sessions of the realm share the counters.
type counts struct {
	canceled, timedOut, rerouted, resent atomic.Uint64
	refusedCalls, refusedRegistrations   atomic.Uint64
	refusedURIs                          atomic.Uint64
	refusedMemory                        atomic.Uint64
	queued                               atomic.Int64
}

// Counts holds a realm's totals for the callers and callees on this router, since the router started.
type Counts struct {
	Canceled uint64 // calls that their callers canceled
	TimedOut uint64 // calls that were not answered in time
	Rerouted uint64 // calls that were rerouted after a local callee declined them
	Resent   uint64 // times that a call was sent again after its callee was lost
	// RefusedCalls, RefusedMemory and RefusedRegistrations count the requests that exceeded Limits. They count, in this
	// order, calls above the number of open calls, calls above a memory limit, and registrations.
	RefusedCalls, RefusedMemory, RefusedRegistrations uint64
	RefusedURIs                                       uint64 // registrations refused for lack of memory for their URIs (Limits.Lasting)

	Queued int // calls now queued on this router until a callee can accept them
}

// Counts returns the totals for metrics.
func (d *Dealer) Counts() Counts {
	queued := int(d.counts.queued.Load()) + d.realm.QueuedCalls()
	return Counts{
		Canceled: d.counts.canceled.Load(), TimedOut: d.counts.timedOut.Load(), Rerouted: d.counts.rerouted.Load(),
		Resent:       d.counts.resent.Load(),
		RefusedCalls: d.counts.refusedCalls.Load(), RefusedRegistrations: d.counts.refusedRegistrations.Load(),
		RefusedMemory: d.counts.refusedMemory.Load(), RefusedURIs: d.counts.refusedURIs.Load(),
		Queued: queued,
	}
}

// MetaProcedures are the procedures of the router itself, whose URIs begin with wamp.
type MetaProcedures interface {
	// Call runs in the goroutine that reads the caller's connection. Its arguments are valid only
	// during the call. An error is a *registry.Error.
	Call(caller *session.Session, procedure string, options wamp.Dict, p wamp.Payload) (result wamp.Payload, err error)
	// Start begins an asynchronous call, and later passes its result to done. started is false if procedure is answered
	// synchronously. cancel cancels the call, and is nil if that is not possible.
	Start(caller *session.Session, procedure string, p wamp.Payload, done func(wamp.Payload, error)) (cancel func(), started bool)
	// RemoveCallee requests the removal of a registration from a callee on any router. It does not wait for the removal.
	RemoveCallee(registration, callee wamp.ID, reason string)
}

func sleep(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	}
}
