package broker

import "github.com/wamp-operator/wamp-operator/router/internal/cluster/events"

// SetExport sets the function that receives the events published on this router, and the testaments of failed routers'
// sessions. Nil removes it. export must not block, and its argument is valid only during the call.
func (b *Broker) SetExport(export func(*events.Event)) {
	if export == nil {
		b.exporter.Store(nil)
		return
	}
	b.exporter.Store(&export)
}

// export passes e to the function set by SetExport, unless the publisher restricted the event with an eligible option.
func (b *Broker) export(e *events.Event, a *audience) {
	export := b.exporter.Load()
	if export == nil {
		return
	}
	if a == nil || a.eligible == nil && a.eligibleAuthID == nil && a.eligibleAuthRole == nil && !a.requiresAttribute() {
		(*export)(e)
	}
}
