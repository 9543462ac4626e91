package calls

import (
	"errors"
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/waiting"
)

// The methods in this file verify the invariants that are documented at the fields of Router and its parts. They are not
// safe for concurrent use, so only the simulation calls them. waiting.Machine.Check covers the queues.

// CheckStep verifies the state of the calls in flight, and the counters and indexes of the queues and of the local callees
// for which calls wait. It may be called while a realm's queues are locked.
func (x *Router) CheckStep() error {
	queues := 0
	for _, room := range x.queued.byRealm.Range {
		for q := range room.(*realmQueues).machine.Queues() {
			if !x.hasQueue(q.ID) {
				return fmt.Errorf("new calls of %s would pass its queue", q.Key.URI)
			}
			queues++
		}
	}
	if queues != x.QueueCount() {
		return fmt.Errorf("there are %d queues, and %d are counted", queues, x.QueueCount())
	}
	if len(x.arbiters.all) != x.ArbiterCount() {
		return fmt.Errorf("there are %d arbiters, and %d are counted", len(x.arbiters.all), x.ArbiterCount())
	}
	for _, a := range x.arbiters.all {
		if a.removed || x.arbiters.find(a.key) != a {
			return fmt.Errorf("the arbiter of callee %d is misplaced", a.key.stamp)
		}
	}
	return x.checkInFlight()
}

// checkInFlight verifies that each call in x.open is in stateInFlight, names a router, and is in no queue.
func (x *Router) checkInFlight() error {
	for i := range x.open.shards {
		shard := &x.open.shards[i].calls
		if shard.Len() == 0 {
			continue
		}
		for _, open := range shard.All() {
			if open.state != stateInFlight || open.currentRouter == nil {
				return fmt.Errorf("a call of %s is in flight in state %d", open.name, open.state)
			}
			if open.wait != nil && open.wait.State() != waiting.NotWaiting {
				return fmt.Errorf("a call of %s is in flight and in a queue", open.name)
			}
		}
	}
	return nil
}

// CheckRecords verifies that no call is stored twice, whether in flight or queued, and that the index by call number lists
// exactly the queued calls.
func (x *Router) CheckRecords() error {
	var broken error
	seen := map[Caller]bool{}
	note := func(record *callRecord) {
		if seen[record.caller] {
			broken = fmt.Errorf("a call of %s has two records", record.name)
		}
		seen[record.caller] = true
	}
	x.open.each(func(_ uint64, open openCall) { note(&open.callRecord) })
	listed := 0
	x.queued.byNumber.Each(func(number uint64, wait *waitState) {
		listed++
		r, ok := wait.Request.(*routing)
		if !ok || wait.cancelNumber != number || wait.State() == waiting.NotWaiting || r.state != stateQueued {
			broken = fmt.Errorf("call %d is listed as queued and is in no queue", number)
			return
		}
		note(&r.callRecord)
	})
	queued := 0
	x.EachQueue(func(q *waiting.Queue) {
		queued += q.Len(waiting.ForCallee) + q.Len(waiting.ForCapacity) + q.Len(waiting.ForEarlierCall)
	})
	if queued != listed {
		return fmt.Errorf("%d calls are in queues, and %d are listed as queued", queued, listed)
	}
	return broken
}

// CheckIdle verifies that no state of any call has leaked. All calls of the cluster must have ended some seconds ago.
func (x *Router) CheckIdle() error {
	inFlight := 0
	x.open.each(func(uint64, openCall) { inFlight++ })
	var leftovers []error
	for _, left := range []struct {
		what  string
		count int
	}{
		{"calls in flight", inFlight},
		{"queued calls", size(&x.queued.byNumber)},
		{"queues", size(&x.queued.ids)},
		{"arbiters", size(&x.arbiters.byKey)},
		{"instances", len(x.arbiters.instances.byKey)},
		{"progressive calls", size(&x.progressive)},
		{"streams of results", size(&x.streams)},
	} {
		if left.count > 0 {
			leftovers = append(leftovers, fmt.Errorf("%d %s are left", left.count, left.what))
		}
	}
	return errors.Join(leftovers...)
}

func size[K comparable, V any](s *registry.Shards[K, V]) int {
	n := 0
	s.Each(func(K, V) { n++ })
	return n
}
