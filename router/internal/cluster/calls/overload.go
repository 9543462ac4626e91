package calls

import (
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file implements spec.queue for a waiting call: fairness and the queue timeout.

// Flow returns the group of callers, such as a tenant, to which queue.fairness assigns the call. It implements
// waiting.Request.
func (r *routing) Flow(fairness v1alpha1.QueueFairness) waiting.FairnessGroup {
	return r.caller.FairnessGroup(string(fairness.By), fairness.Attribute)
}

// Timeout returns the timeout that the call had when it was first queued, or 0. It implements waiting.Request.
func (r *routing) Timeout() time.Duration { return time.Duration(r.wait.timeout) * time.Millisecond }

// Refuse fails the call because it has waited as long as spec.queue allows. It implements waiting.Request.
func (r *routing) Refuse(waited time.Duration) {
	queues := r.wait.queues
	bound := "queue.timeout"
	if waited > 0 && waited == r.Timeout()/2 {
		bound = "half of the call's timeout"
	}
	text := fmt.Sprintf("no callee of %s had room within %v (%s), and the call did not run", quote(queues.x.procedureName(r)), waited, bound)
	payload := wampext.TimeoutPayload(text)
	if !r.caller.RefuseOverloaded(queues.writeBatch, payload) {
		r.caller.Answer(&Answer{Via: queues.writeBatch, Error: wamp.ErrTimeout, Payload: payload})
	}
}

// flowLacksMemory returns a Waiter if the new call's group under queue.fairness already uses more than its share of the
// remaining memory, and otherwise nil. The call must be in its queue.
func (r *routing) flowLacksMemory() Waiter {
	if r.mayExceedBudget {
		return nil
	}
	calls, bytes := r.queue().FlowOf(r)
	if calls <= 1 { // r is the only waiting call of its group, or there is no fairness
		return nil
	}
	lacks := r.caller.Memory().CheckShare(bytes + calls*(waitOverhead+waiting.PolicyOverhead))
	if lacks == nil {
		return nil
	}
	return lacks
}
