package events

// ForgetRealm frees the flow-control state, on all links, of a realm that has published nothing at this router for a while.
func (r *Router) ForgetRealm(realm string) {
	for _, m := range r.table.AllMembers() {
		current := m.Link.Load()
		if current == nil {
			continue
		}
		if carrier, ok := (*current).(LinkProvider); ok {
			carrier.Events().outbox.Forget(realm)
			carrier.Events().fragmentLocks.byRealm.Delete(realm)
		}
	}
}
