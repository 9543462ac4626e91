package waiting

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// classedRequest is a call of a procedure with one active callee.
type classedRequest struct {
	Request
	class  Class
	active *registry.Entry
}

func (r *classedRequest) Class(*registry.CalleeList) Class { return r.class }

func (r *classedRequest) SoleCallee(*registry.CalleeList) *registry.Entry { return r.active }

func (*classedRequest) ChargeQueueMemory() {}

// unpausedRouter is a Router whose callees are never paused.
type unpausedRouter struct{ Router }

func (unpausedRouter) Paused(*registry.Procedure, *registry.CalleeList, *registry.Entry) bool {
	return false
}

// All sub-queues move to a new active callee without being routed again. That includes the separate sub-queue of calls that were
// lost with a former callee.
func TestAllLanesFollowTheActiveCallee(t *testing.T) {
	list := &registry.CalleeList{Invoke: registry.First, Entries: make([]registry.Entry, 2)}
	for i := range list.Entries {
		list.Entries[i].Stamp = uint64(i + 1)
		list.Entries[i].Member = &registry.Member{}
	}
	former := &list.Entries[0]
	next := &list.Entries[1]
	q := &Queue{m: New(unpausedRouter{}, nil, nil)}
	q.callees = list
	q.m.SetTime(start)
	from := q.block(former, Limit)
	for number, class := range []Class{{Lost: true}, {}, {}} {
		request := &classedRequest{class: class, active: next}
		q.put(&Call{Request: request, Position: uint64(number), Size: 1}, &from.subQueues, ForCapacity)
	}

	q.moveToActiveCallee()
	if rerouted := q.Len(ForCallee); rerouted != 0 {
		t.Errorf("%d calls are routed again, want 0", rerouted)
	}
	if subQueues := len(q.byStamp[next.Stamp].subQueues); subQueues != 2 {
		t.Errorf("%d sub-queues wait for the new callee, want 2", subQueues)
	}
}
