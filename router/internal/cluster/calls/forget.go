package calls

// ForgetRealm frees the queueing state of a realm that has no sessions and no callees any more, unless it still has queues.
func (rt *Router) ForgetRealm(realm string) {
	found, ok := rt.queued.byRealm.Load(realm)
	if !ok {
		return
	}
	queues := found.(*realmQueues)
	queues.lock(nil)
	defer queues.unlock()
	if _, hasQueues := queues.machine.Deadline(); !hasQueues {
		rt.queued.byRealm.Delete(realm)
	}
}

// ForgetRemovedRouters frees the state that keeps the calls of former members in order.
func (rt *Router) ForgetRemovedRouters() { rt.ordering.ForgetRemovedRouters() }
