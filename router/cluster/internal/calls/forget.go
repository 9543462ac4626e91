package calls

// ForgetRealm frees the queueing state of a realm that has no sessions and no callees any more, unless it still has queues.
func (x *Router) ForgetRealm(realm string) {
	found, ok := x.queued.byRealm.Load(realm)
	if !ok {
		return
	}
	queues := found.(*realmQueues)
	queues.lock(nil)
	defer queues.unlock()
	if _, hasQueues := queues.machine.Deadline(); !hasQueues {
		x.queued.byRealm.Delete(realm)
	}
}
