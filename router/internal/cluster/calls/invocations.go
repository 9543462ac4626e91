package calls

import (
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// remoteCall identifies a call from another router.
type remoteCall struct {
	origin *registry.Member
	number uint64
}

// remoteInvocation is a call from another router that is open at a local callee.
type remoteInvocation struct {
	callee Callee
	caller *RemoteCaller
}

// invocationIndex maps a call from another router to its local callee, so that a cancellation need not search the sessions.
//
// Most calls are never canceled and should not pay for an index. So the first cancellation builds the index, deliveries keep
// it current from then on, and the next periodic check for lost cancellations drops it. Building it costs as much as one
// such check.
type invocationIndex struct {
	// building is held while the index is filled, so that no lookup sees an incomplete index.
	building sync.Mutex
	// byCall is nil until the index is built. It then contains every open call from another router, and possibly some that
	// have ended.
	byCall atomic.Pointer[registry.Shards[remoteCall, remoteInvocation]]
}

// add records a call after its callee has accepted it.
func (i *invocationIndex) add(caller *RemoteCaller, callee Callee) {
	index := i.byCall.Load()
	if index != nil {
		index.Set(caller.key(), remoteInvocation{callee, caller})
	}
}

func (i *invocationIndex) remove(caller *RemoteCaller) {
	index := i.byCall.Load()
	if index != nil {
		index.Delete(caller.key())
	}
}

func (i *invocationIndex) drop() { i.byCall.Store(nil) }

// findInvocation returns the local invocation of a call from another router, and reports whether it found one. It builds the
// index if needed.
func (rt *Router) findInvocation(call remoteCall) (remoteInvocation, bool) {
	i := &rt.invocations
	i.building.Lock()
	defer i.building.Unlock()
	index := i.byCall.Load()
	if index != nil {
		return index.Get(call)
	}
	index = &registry.Shards[remoteCall, remoteInvocation]{}
	index.Init()
	// Publish the index before filling it, so that a concurrent delivery adds any call that the scan misses.
	i.byCall.Store(index)
	rt.eachOpenInvocation(func(callee Callee, caller Caller) {
		remote, ok := caller.(*RemoteCaller)
		if ok {
			index.Set(remote.key(), remoteInvocation{callee, remote})
		}
	})
	rt.scheduleOrphanCheck()
	return index.Get(call)
}
