package callsettings

import (
	"math"
	"time"

	"k8s.io/utils/ptr"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// Unbounded is the queue timeout that lets a call wait without limit.
const Unbounded = time.Duration(math.MaxInt64)

// Pool holds the settings for overloaded and failing callees. Like the concurrency limit, they apply per registration and
// not per called URI. The zero value applies to an undeclared procedure.
type Pool struct {
	// Queue is nil unless spec.queue is set.
	Queue *Queue
	// Errors selects the error URIs that count as failures of a callee (spec.outlierDetection.errors). It is nil if that
	// field is empty.
	Errors *v1alpha1.ErrorURIs
	// Reroute is true if each callee is treated as if it had announced the WAMP feature call_reroute.
	Reroute bool
	// InstanceConcurrency limits the open calls of one session across all its registrations in the service. It is 0 if there
	// is no limit, or if this registration is exempt.
	InstanceConcurrency int
	// Service is the ID of the WampService that sets InstanceConcurrency, or "" if InstanceConcurrency is 0.
	Service string
}

// DefaultPool holds the settings of an undeclared procedure. Like any *Pool, it must not be modified.
var DefaultPool = &Pool{}

// Queue holds the values of spec.queue, which configures how calls wait for a busy callee.
type Queue struct {
	// Timeout is how long a call may wait for a busy callee. It is Unbounded if spec.queue sets no timeout.
	Timeout time.Duration
	// Fairness defines the groups of callers whose waiting calls are served in rotation. It is the zero value if it is not
	// set.
	Fairness v1alpha1.QueueFairness
	// SharesTime is true if spec.queue.share is Time: each group of callers then gets the same amount of the callees' time,
	// instead of the same number of calls.
	SharesTime bool
}

// SharesTime reports whether each group of callers gets the same amount of the callees' time, instead of the same number of
// calls (spec.queue.share is Time). p may be nil.
func (p *Pool) SharesTime() bool { return p != nil && p.Queue != nil && p.Queue.SharesTime }

// MaxWait returns how long a call may wait for a busy callee: the queue's timeout, but at most half of the call's timeout. A
// timeout of 0 means that the call has none.
func (q *Queue) MaxWait(timeout time.Duration) time.Duration {
	if timeout == 0 {
		return q.Timeout
	}
	return min(q.Timeout, timeout/2)
}

// PoolOf returns the Pool settings in spec. It leaves InstanceConcurrency and Service empty, which only a WampService sets.
func PoolOf(spec *v1alpha1.WampProcedureSpec) Pool {
	pool := Pool{Reroute: ptr.Deref(spec.Reroute, false)}
	if len(spec.OutlierDetection.CountedErrors()) > 0 && !spec.Invoke.HasActiveCallee() {
		pool.Errors = spec.OutlierDetection.Errors
	}
	if spec.Queue == nil {
		return pool
	}
	pool.Queue = &Queue{Timeout: Unbounded, SharesTime: spec.Queue.Share == v1alpha1.ShareTime}
	if spec.Queue.Timeout != nil {
		pool.Queue.Timeout = spec.Queue.Timeout.Duration
	}
	if spec.Queue.Fairness != nil {
		pool.Queue.Fairness = *spec.Queue.Fairness
	}
	return pool
}
