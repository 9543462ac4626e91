package calls

import (
	"maps"
	"slices"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/ring"
)

// openCalls are the calls of callers here that are on another replica, by number. Numbers increase
// by one.
type openCalls struct {
	shards [registry.ShardCount]struct {
		sync.Mutex
		calls ring.Ring[uint64, openCall]
	}
}

// set adds a call with a new number.
func (o *openCalls) set(call uint64, c openCall) {
	s := &o.shards[call%registry.ShardCount]
	s.Lock()
	s.calls.Put(call/registry.ShardCount+1, c)
	s.Unlock()
}

func (o *openCalls) get(call uint64) (c openCall, ok bool) {
	s := &o.shards[call%registry.ShardCount]
	s.Lock()
	if found := s.calls.Get(call/registry.ShardCount + 1); found != nil {
		c, ok = *found, true
	}
	s.Unlock()
	return c, ok
}

// update modifies a call while the lock is held. It reports false if there is no such call.
func (o *openCalls) update(call uint64, change func(*openCall)) bool {
	s := &o.shards[call%registry.ShardCount]
	s.Lock()
	defer s.Unlock()
	found := s.calls.Get(call/registry.ShardCount + 1)
	if found != nil {
		change(found)
	}
	return found != nil
}

// take removes a call and returns it.
func (o *openCalls) take(call uint64) (openCall, bool) {
	c, ok := o.remove(call)
	c.departure.End()
	return c, ok
}

// remove is take for a call that still counts on its path.
func (o *openCalls) remove(call uint64) (openCall, bool) {
	s := &o.shards[call%registry.ShardCount]
	s.Lock()
	c, ok := s.calls.Take(call/registry.ShardCount + 1)
	s.Unlock()
	return c, ok
}

// each calls f for every call. It copies one shard at a time, so f may change it. The order is
// fixed, so that simulations are reproducible.
func (o *openCalls) each(f func(uint64, openCall)) {
	for i := range o.shards {
		content := map[uint64]openCall{}
		s := &o.shards[i]
		s.Lock()
		for id, c := range s.calls.All() {
			content[(id-1)*registry.ShardCount+uint64(i)] = c
		}
		s.Unlock()
		for _, call := range slices.Sorted(maps.Keys(content)) {
			f(call, content[call])
		}
	}
}
