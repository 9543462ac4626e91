package waiting

import "github.com/wamp-operator/wamp-operator/internal/rules/callsettings"

// PolicyOverhead is the maximum number of bytes of memory that spec.queue adds to a waiting call. A call reaches it if it is
// the only waiting call of its fairness group.
const PolicyOverhead = 512

// policy holds a queue's settings from spec.queue, and indexes its calls by queue timeout and by fairness group. The
// sub-queues themselves stay sorted by age.
type policy struct {
	callsettings.Queue
	timeouts
	flowSet
}

// policyState holds a call's queue timeout and fairness group, for a procedure with spec.queue.
type policyState struct {
	wait   queueTimeout
	member flowMember
	// running tracks the running time of the call's last delivery, if queue.share is Time. It may be nil.
	running *RunningCall
}

// noPolicy are the settings that neither refuse nor reorder a call.
var noPolicy = callsettings.Queue{Timeout: -1}

// settingsOf returns the value of spec.queue, or noPolicy. pool may be nil.
func settingsOf(pool *callsettings.Pool) callsettings.Queue {
	if pool == nil || pool.Queue == nil {
		return noPolicy
	}
	return *pool.Queue
}

// HasPolicy reports whether the procedure has spec.queue.
func (q *Queue) HasPolicy() bool { return q.policy != nil && q.policy.Queue != noPolicy }

// adoptPolicy applies settings to the calls that are queued or rerouted from now on. If they have changed, all calls must be
// routed again, or the calls of one caller could be in two fairness groups.
func (q *Queue) adoptPolicy(settings callsettings.Queue) {
	if q.policy == nil {
		if settings == noPolicy {
			return
		}
		q.policy = &policy{}
		for _, t := range q.blocked {
			q.policy.count(t, 1)
		}
	}
	q.policy.Queue = settings
}

// applyPolicy adds a newly queued or moved call to its fairness group, and starts its queue timeout.
func (q *Queue) applyPolicy(c *Call) {
	if c.policy != nil {
		c.policy.running.Release() // if the call was sent and came back, it no longer counts as running
	}
	if !q.HasPolicy() {
		return
	}
	if c.policy == nil {
		c.policy = &policyState{wait: queueTimeout{call: c}, member: flowMember{call: c}}
	}
	if q.isFair() {
		q.policy.join(&c.policy.member, c.Request.Flow(q.policy.Fairness))
	}
	if c.subQueue.state == ForCapacity && !c.subQueue.class.Lost {
		q.beginWait(&c.policy.wait, q.policy.MaxWait(c.Request.Timeout()))
	}
}

// releasePolicy removes c from its fairness group and suspends its queue timeout, when c leaves its sub-queue.
func (q *Queue) releasePolicy(c *Call) {
	if c.policy != nil && q.policy != nil {
		q.policy.leave(&c.policy.member)
		q.endWait(&c.policy.wait)
	}
}
