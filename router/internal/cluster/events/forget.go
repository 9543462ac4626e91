package events

// ForgetRealm frees the flow-control state, on all links, of a realm that has published nothing at this router for a while.
func (r *Router) ForgetRealm(realm string) {
	for _, m := range r.table.AllMembers() {
		if link, ok := flowControlledLink(m); ok {
			link.outbox.Forget(realm)
			link.fragmentLocks.byRealm.Delete(realm)
		}
	}
}
