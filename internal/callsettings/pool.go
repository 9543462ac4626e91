package callsettings

import (
	"math"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// Unbounded is the wait of a call that nothing limits.
const Unbounded = time.Duration(math.MaxInt64)

// Pool has the settings for overload and for broken workers. Like the concurrency, they belong to a registration and
// not to the called URI. The zero value applies without a declaration.
type Pool struct {
	// Queue is nil unless spec.queue is set.
	Queue *Queue
	// Errors is outlierDetection.errors, or nil if that is empty.
	Errors *v1alpha1.ErrorURIs
	// Reroute treats each callee as if it had announced call_reroute.
	Reroute bool
	// InstanceConcurrency is the limit that the registration shares with the others of its session and service. It is
	// 0 if there is none, or if the registration is exempt.
	InstanceConcurrency int
	// Service is the id of that service. It is "" if InstanceConcurrency is 0.
	Service string
}

// NoPool applies to a registration without a declaration. Like every Pool behind a pointer, it is never modified.
var NoPool = &Pool{}

// Queue is spec.queue, which package v1alpha1 describes.
type Queue struct {
	// Timeout is Unbounded if it is not set.
	Timeout time.Duration
	// Fairness is the zero value if it is not set.
	Fairness v1alpha1.QueueFairness
	// SharesTime reports share: Time.
	SharesTime bool
}

// SharesTime reports whether the registration has queue.share: Time. p may be nil.
func (p *Pool) SharesTime() bool { return p != nil && p.Queue != nil && p.Queue.SharesTime }

// MaxWait returns how long a call with a timeout, or with 0 for none, may wait for a busy callee.
func (q *Queue) MaxWait(timeout time.Duration) time.Duration {
	if timeout == 0 {
		return q.Timeout
	}
	return min(q.Timeout, timeout/2)
}

// PoolOf returns the settings of a procedure, without those that only a service has.
func PoolOf(spec *v1alpha1.WampProcedureSpec) Pool {
	pool := Pool{Reroute: spec.Reroute}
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
