package calls

import (
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// remoteCall identifies a call from another router.
type remoteCall struct {
	origin *registry.Member
	number uint64
}

// remoteInvocation is a call from another router that a callee here has.
type remoteInvocation struct {
	callee Callee
	caller *remoteCaller
}

// invocationIndex finds the callee of a call from another router, so that a cancellation searches no
// session.
//
// Most calls are never canceled and should not pay for an index. So the first cancellation builds it,
// deliveries keep it current from then on, and the next audit drops it. Building costs as much as
// that audit does.
type invocationIndex struct {
	// building is held while the index is filled, so that no lookup sees a part of it.
	building sync.Mutex
	// byCall is nil while there is no index. Otherwise it has every open call from another router.
	// It may also have calls that have ended.
	byCall atomic.Pointer[registry.Shards[remoteCall, remoteInvocation]]
}

// add records a call after its callee has accepted it.
func (i *invocationIndex) add(caller *remoteCaller, callee Callee) {
	index := i.byCall.Load()
	if index != nil {
		index.Set(caller.key(), remoteInvocation{callee, caller})
	}
}

func (i *invocationIndex) remove(caller *remoteCaller) {
	index := i.byCall.Load()
	if index != nil {
		index.Delete(caller.key())
	}
}

func (i *invocationIndex) drop() { i.byCall.Store(nil) }

// findInvocation returns the callee here that has a call from another router.
func (x *Router) findInvocation(call remoteCall) (remoteInvocation, bool) {
	i := &x.invocations
	i.building.Lock()
	defer i.building.Unlock()
	index := i.byCall.Load()
	if index != nil {
		return index.Get(call)
	}
	index = &registry.Shards[remoteCall, remoteInvocation]{}
	index.Init()
	// The index is published before it is filled. A call that the search misses is added by its delivery.
	i.byCall.Store(index)
	x.pending(func(callee Callee, caller Caller) {
		remote, ok := caller.(*remoteCaller)
		if ok {
			index.Set(remote.key(), remoteInvocation{callee, remote})
		}
	})
	x.auditLater()
	return index.Get(call)
}
