package calls

import (
	"errors"
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// The functions in this file verify the invariants that are documented at the fields of Router and its parts. They are not
// safe for concurrent use, so only the simulation calls them. waiting.Check covers the queues.

// CheckStep verifies the state of the calls in flight, and the counters and indexes of the queues and of the local callees
// for which calls wait. It may be called while a realm's queues are locked.
func CheckStep(rt *Router) error {
	queues := 0
	for _, room := range rt.queued.byRealm.Range {
		for q := range room.(*realmQueues).machine.Queues() {
			if !rt.hasQueue(q.ID) {
				return fmt.Errorf("new calls of %s would pass its queue", q.Key.URI)
			}
			queues++
		}
	}
	if queues != rt.QueueCount() {
		return fmt.Errorf("there are %d queues, and %d are counted", queues, rt.QueueCount())
	}
	if len(rt.arbiters.all) != rt.ArbiterCount() {
		return fmt.Errorf("there are %d arbiters, and %d are counted", len(rt.arbiters.all), rt.ArbiterCount())
	}
	for _, a := range rt.arbiters.all {
		if a.removed || rt.arbiters.find(a.key) != a {
			return fmt.Errorf("the arbiter of callee %d is misplaced", a.key.stamp)
		}
	}
	return rt.checkInFlight()
}

// checkInFlight verifies that each call in rt.open is in stateInFlight, names a router, and is in no queue.
func (rt *Router) checkInFlight() error {
	for i := range rt.open.shards {
		shard := &rt.open.shards[i].calls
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
func CheckRecords(rt *Router) error {
	var broken error
	seen := map[Caller]bool{}
	note := func(record *callRecord) {
		if seen[record.caller] {
			broken = fmt.Errorf("a call of %s has two records", record.name)
		}
		seen[record.caller] = true
	}
	rt.open.each(func(_ uint64, open openCall) { note(&open.callRecord) })
	listed := 0
	rt.queued.byNumber.Each(func(number uint64, wait *waitState) {
		listed++
		r, ok := wait.Request.(*routing)
		if !ok || wait.cancelNumber != number || wait.State() == waiting.NotWaiting || r.state != stateQueued {
			broken = fmt.Errorf("call %d is listed as queued and is in no queue", number)
			return
		}
		note(&r.callRecord)
	})
	queued := 0
	rt.EachQueue(func(q *waiting.Queue) {
		queued += q.Len(waiting.ForCallee) + q.Len(waiting.ForCapacity) + q.Len(waiting.ForEarlierCall)
	})
	if queued != listed {
		return fmt.Errorf("%d calls are in queues, and %d are listed as queued", queued, listed)
	}
	return broken
}

// CheckIdle verifies that no state of any call has leaked. All calls of the cluster must have ended some seconds ago.
func CheckIdle(rt *Router) error {
	inFlight := 0
	rt.open.each(func(uint64, openCall) { inFlight++ })
	var leftovers []error
	for _, left := range []struct {
		what  string
		count int
	}{
		{"calls in flight", inFlight},
		{"queued calls", size(&rt.queued.byNumber)},
		{"queues", size(&rt.queued.ids)},
		{"arbiters", size(&rt.arbiters.byKey)},
		{"instances", len(rt.arbiters.instances.byKey)},
		{"progressive calls", size(&rt.progressive)},
		{"streams of results", size(&rt.streams)},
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
