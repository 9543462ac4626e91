package cluster

import (
	"context"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
)

// Subscribers must see a session's calls and events after its on_join and before its on_leave, even across routers. Package
// barrier explains how. This file contains the methods with which a session waits for that order.

// SubscribedElsewhere reports whether a topic has a subscriber on another replica.
func (r *Realm) SubscribedElsewhere(topic string) bool {
	return len(r.node.table.Topics.Receivers(r.name, topic)) > 0
}

// AfterMetaEvents calls done once the meta events for all registry changes that this router has made so far are published at
// every router with subscribers of topic, and here. done must not block.
func (r *Realm) AfterMetaEvents(topic string, done func()) {
	n := r.node
	here := func() { n.metaEvents.afterPublished(func(realm string) bool { return realm == r.name }, done) }
	to := n.table.Topics.Receivers(r.name, topic)
	if len(to) == 0 {
		here()
		return
	}
	n.step(func(m *control.Machine) {
		m.Confirm(func() { n.barriers.Send(to, barrierOfRealm(r.name), here) })
		m.EndStep()
	})
}

// AwaitDelivery waits until the frames that this replica has sent so far are delivered at the replicas with subscribers of
// topic. If calls is true, it also waits for all calls, including those that another replica forwards. It waits at most
// barrierTimeout.
func (r *Realm) AwaitDelivery(topic string, calls bool) {
	n := r.node
	to := n.table.Topics.Receivers(r.name, topic)
	conditions := afterSubscriptions | barrierOfRealm(r.name)
	if calls {
		to = n.table.AllMembers()
		conditions |= afterForwardedCalls
	}
	ctx, cancel := context.WithTimeout(n.ctx, barrierTimeout)
	defer cancel()
	events.AwaitQueued(ctx, r.name, to)
	remoteDone := make(chan struct{})
	localDone := make(chan struct{})
	n.barriers.Send(to, conditions, func() { close(remoteDone) })
	n.afterSubscribed(func() { close(localDone) })
	for _, done := range []chan struct{}{remoteDone, localDone} {
		select {
		case <-done:
		case <-ctx.Done():
		}
	}
}

// afterSubscribed calls done once all replicas have confirmed this router's pending subscriptions.
func (n *Node) afterSubscribed(done func()) {
	if n.pendingSubscriptions.Load() == 0 {
		done()
		return
	}
	go n.core.SubmitAfterAllQueued(n.ctx, func(m *control.Machine) { m.Confirm(done) })
}

// afterAcknowledgedMetaEvents calls done once this router has published the meta events for all registry changes that it has
// acknowledged to other routers. It waits only for the realms that the function realms selects.
func (n *Node) afterAcknowledgedMetaEvents(realms func(string) bool, done func()) {
	// Take the lock to wait for the current step of control.Machine, which may have acknowledged a registry change but not
	// yet queued the meta events for it.
	n.callbacks.add(func() {
		n.core.Lock()
		defer n.core.Unlock()
		n.metaEvents.afterPublished(realms, done)
	})
}
