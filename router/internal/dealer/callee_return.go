package dealer

import (
	"errors"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// If one call in a registration's queue cannot be written, the whole queue goes back to the cluster. The pause of a callee can end
// at any moment, and a call that stayed would then overtake those that have left. Package calls describes the rest in parked.go.

// abandonedQueue holds the calls that have left the queue of a registration, and are not back in the cluster yet.
type abandonedQueue struct {
	registration *registration
	calls        []*queuedCall
	why          waiting.Reason
}

// abandonQueue empties the queue of reg after its call first has failed with err. The calls are returned when calleeSide.unlock
// releases mu, and reg accepts no call until then. Called with mu held.
func (cl *calleeSide) abandonQueue(reg *registration, first *queuedCall, err error) {
	why := waiting.Gone
	if errors.Is(err, waiting.ErrPaused) {
		why = waiting.Paused
	}
	reg.returning = true
	after := cl.ensureAfterUnlock()
	after.abandoned = append(after.abandoned, abandonedQueue{reg, slices.Insert(cl.takeQueue(reg), 0, first), why})
}

// returnQueue passes the calls of an abandoned queue back to the cluster, and lets its registration accept calls again.
func (cl *calleeSide) returnQueue(q abandonedQueue) {
	cl.returnCalls(q.calls, q.why)
	cl.mu.Lock()
	q.registration.returning = false
	cl.noteLoadChange(q.registration)
	cl.unlock(nil)
}

// returnCalls passes undelivered calls back to the cluster, which can send them to another callee. Progressive calls are
// canceled instead, since their later messages may be in transit to this callee.
func (cl *calleeSide) returnCalls(queue []*queuedCall, why waiting.Reason) {
	var parked []*calls.Delivery
	for _, w := range queue {
		cl.detach(&w.delivery)
		switch {
		case !w.delivery.Caller.Open():
		case w.delivery.Flags&calls.Progress == 0:
			parked = append(parked, &w.delivery)
		case why == waiting.Paused:
			w.delivery.Caller.Answer(failure(wamp.ErrCanceled, "the callee was paused before the progressive call was delivered"))
		default:
			w.delivery.Caller.Answer(failure(wamp.ErrCanceled, "the callee's session ended before the call was delivered"))
		}
	}
	if len(parked) > 0 {
		cl.dealer.realm.Return(parked, why)
	}
	for _, w := range queue {
		w.memory.release()
	}
}
