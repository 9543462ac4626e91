package broker

import "github.com/wamp-operator/wamp-operator/router/cluster"

// SetExport sets the function that gets the events published on this replica, and the testaments of
// failed replicas. Nil removes it. It must not block, and the event is valid only during the call.
func (b *Broker) SetExport(export func(*cluster.Event)) {
	if export == nil {
		b.exporter.Store(nil)
		return
	}
	b.exporter.Store(&export)
}

// export passes on an event, unless its publisher named the subscribers that are eligible.
func (b *Broker) export(e *cluster.Event, a *audience) {
	export := b.exporter.Load()
	if export == nil {
		return
	}
	if a == nil || a.eligible == nil && a.eligibleAuthID == nil && a.eligibleAuthRole == nil && !a.choosesAttributes() {
		(*export)(e)
	}
}
