package realms

import "github.com/wamp-operator/wamp-operator/router/internal/meta"

// The calls and events of a session arrive between its on_join and its on_leave. That order costs round trips between
// routers, so it is enforced only while these topics have subscribers.
const (
	onJoin  = "wamp.session.on_join"
	onLeave = "wamp.session.on_leave"
)

func (r *Realm) hasSubscribers(topic string) bool {
	return r.Broker.HasSubscribers(topic) || r.Cluster.SubscribedElsewhere(topic)
}

// addToSessionList adds the session to the cluster's session list, which publishes on_join.
func (h *handler) addToSessionList() {
	if h.set.hasSessionLimit(h.session) {
		h.realm.Cluster.Joined(meta.Info(h.session))
	} else {
		h.realm.Cluster.JoinedUncounted(meta.Info(h.session))
	}
	if h.realm.hasSubscribers(onJoin) {
		h.session.BeginChange()
		h.realm.Cluster.AfterMetaEvents(onJoin, h.session.EndChange)
	}
}

// removeFromCluster removes the session, its subscriptions and its registrations from the cluster. It calls endCalls as soon as no
// further call is routed to the session. The subscriptions end first: otherwise the client could receive its own on_leave
// before GOODBYE.
func (h *handler) removeFromCluster(endCalls func()) {
	h.endReplacement()
	h.broker.EndSubscriptions()
	if h.dealer.Registered() {
		h.set.Node.Resign(h.session.ID, h.dealer.GoodbyeSent)
	}
	if !h.realm.hasSubscribers(onLeave) {
		h.set.Node.CloseSession(h.session.ID)
		endCalls()
		return
	}
	h.set.Node.UnregisterAll(h.session.ID)
	endCalls()
	_, failed := h.dealer.Answered() // even a failed call may still be in transit to its callee, and must arrive before on_leave
	h.realm.Cluster.AwaitDelivery(onLeave, failed > 0 || h.OpenCalls() > 0)
	h.set.Node.CloseSession(h.session.ID)
}
