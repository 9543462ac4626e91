package waiting

import (
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// countedRequest counts how often a queue visits its calls.
type countedRequest struct {
	Request
	visits int
}

func (r *countedRequest) Class(*registry.CalleeList) Class {
	r.visits++
	return Class{}
}

func (*countedRequest) ChargeQueueMemory() {}

// backlog returns a queue whose calls wait for any callee. The calls are numbered from 0.
func backlog(calls int) (*Queue, *countedRequest) {
	q := &Queue{m: New(nil, nil, nil)}
	q.m.SetTime(start)
	request := &countedRequest{}
	for number := range uint64(calls) {
		q.put(&Call{Request: request, Position: number, Size: 1}, &q.awaitingAnyCallee, ForCapacity)
	}
	request.visits = 0
	return q, request
}

// drain empties a set that has one sub-queue, and returns the positions of its calls in queue order.
func drain(q *Queue, set *subQueueSet) (numbers []uint64) {
	for len(*set) > 0 {
		c := (*set)[0].first()
		numbers = append(numbers, c.Position)
		q.dequeue(c)
	}
	return numbers
}

func TestBacklogIsReroutedInBoundedSteps(t *testing.T) {
	const calls = 10 * DefaultCallsPerStep
	q, request := backlog(calls)
	oldest := q.awaitingAnyCallee[0].first()
	q.m.SetTime(start.Add(time.Minute))
	q.rerouteAll()
	if request.visits != 0 || q.Len(ForCallee) != calls || q.Len(ForCapacity) != 0 {
		t.Fatalf("%d calls were visited, and the queue counts %v, want no visits and all calls in the state ForCallee", request.visits, q.calls)
	}

	q.m.SetTime(start.Add(time.Minute + time.Second))
	for sorted := false; !sorted; {
		if absent := oldest.UnroutedTime(); absent != time.Second {
			t.Fatalf("a call has been without a callee for %v, want the time since it was rerouted", absent)
		}
		request.visits = 0
		q.m.workLeft = DefaultCallsPerStep
		sorted = q.sortRerouted()
		if request.visits > DefaultCallsPerStep {
			t.Fatalf("a step visited %d calls, want at most %d", request.visits, DefaultCallsPerStep)
		}
	}
	numbers := drain(q, &q.unrouted)
	if len(numbers) != calls || !slices.IsSorted(numbers) {
		t.Errorf("%d calls are left, sorted: %v, want %d sorted calls", len(numbers), slices.IsSorted(numbers), calls)
	}
}

func TestSplitLaneKeepsTheOrderOfBothParts(t *testing.T) {
	q, _ := backlog(7)
	q.reroute(q.awaitingAnyCallee[0].split(func(c *Call) bool { return c.Position%3 == 0 }))
	if err := q.checkSubQueues(map[*Caller]int32{}); err != nil {
		t.Fatal(err)
	}
	moved := drain(q, &q.unsorted)
	stayed := drain(q, &q.awaitingAnyCallee)
	if !slices.Equal(moved, []uint64{0, 3, 6}) || !slices.Equal(stayed, []uint64{1, 2, 4, 5}) {
		t.Errorf("%v moved and %v stayed, want [0 3 6] and [1 2 4 5]", moved, stayed)
	}
}

func TestHoldEndsWithTheRegistrationThatIsReportedLate(t *testing.T) {
	q, _ := backlog(1)
	q.m.queues[q.Key] = q
	call := q.awaitingAnyCallee[0].first()
	q.rerouteAll()
	q.members = []*registry.Member{{}}
	q.members[0].Up.Store(true)

	q.m.SetTime(start.Add(3 * time.Second))
	q.m.CalleesChanged(q.Key, start.Add(time.Second))
	q.updateReachable()
	q.dequeue(call)
	if used := call.HoldUsed(); used != time.Second {
		t.Errorf("the call has used %v of its hold, want the second until the registration", used)
	}
}
