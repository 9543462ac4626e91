package cluster

import (
	"context"
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// SinceLastStep returns how long ago the cluster's state machine began to handle its last input, or 0 before the first
// input. It takes no lock.
func (n *Node) SinceLastStep() time.Duration {
	last := n.table.LastStep.Load()
	if last == 0 {
		return 0
	}
	return time.Duration(registry.MonotonicNanos(time.Now()) - last)
}

// driver implements core.Driver for production: it runs a Node's state machine with the real clock and with goroutines.
type driver struct{ node *Node }

// Now implements core.Driver.
func (*driver) Now() time.Time { return time.Now() }

func (*driver) ReadTime(via *backlog.Via) time.Time { return via.Now().Time() }

// AfterFunc implements core.Driver.
func (*driver) AfterFunc(d time.Duration, f func()) { time.AfterFunc(d, f) }

// Go implements core.Driver.
func (d *driver) Go(f func()) { d.node.wg.Go(f) }

// Output implements core.Driver.
func (d *driver) Output(out control.Output) {
	n := d.node
	n.callbacks.add(out.Callbacks...)
	if len(out.Revoked)+len(out.SessionMessages) > 0 {
		n.callbacks.add(n.flushReplies) // send the clients' buffered replies first, since the callbacks below may block
	}
	for _, k := range out.Revoked {
		n.callbacks.add(func() { n.host.Revoke(k.Realm, k.Session, n.table.IDOf(k.Procedure())) })
	}
	for _, t := range out.SessionMessages {
		n.callbacks.add(func() { n.host.Message(t.Realm, t.Session, t.Content) })
	}
	n.metaEvents.add(out.MetaEvents)
	for _, id := range out.ExitChecks {
		n.wg.Go(func() { n.checkExit(id) })
	}
}

// checkExit informs the state machine if the process of a member has exited.
func (n *Node) checkExit(id member.ID) {
	if n.links.HasExited(id) {
		n.step(func(m *control.Machine) { m.MemberExited(id) })
	}
}

// AfterStep implements core.Driver.
func (d *driver) AfterStep(out control.Output) {
	n := d.node
	for _, key := range out.ChangedProcedures {
		n.host.Changed(key)
	}
	if out.MembersChanged {
		n.host.Changed(registry.ProcedureKey{})
	}
	for _, request := range out.KeptRequests {
		n.wg.Go(func() { n.events.SendRetained(request) })
	}
}

// step runs f with the cluster's state machine locked, and then performs the resulting actions, such as sending messages.
func (n *Node) step(f func(*control.Machine)) { n.core.Step(f) }

// stepInOrder runs f on the control state machine, after all queued requests of session.
func (n *Node) stepInOrder(session wamp.ID, f func(*control.Machine)) {
	realm := ""
	info, ok := n.table.Sessions.Get(session)
	if ok {
		realm = info.Realm
	}
	n.core.StepInOrder(realm, session, f)
}

// processQueuedRequests passes the sessions' queued requests to the control state machine in batches, until the node closes.
func (n *Node) processQueuedRequests() {
	var delay backoff
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-n.core.Submitted():
		}
		for n.core.Admit() {
			delay.pause(n.ctx)
		}
	}
}

// eject begins or ends the ejection of a failing callee. It does nothing after the node has closed, since ejection timers
// can fire later.
func (n *Node) eject(callee *registry.Record, until time.Time) {
	if n.ctx.Err() == nil {
		n.core.Eject(callee, until)
	}
}

// Settle blocks until every replica routes by this replica's current registrations and subscriptions, and everything that
// the others sent here before has been handled. Call it before leaving the cluster. It waits for an unresponsive replica
// until the links to it break, or ctx ends.
func (n *Node) Settle(ctx context.Context) error {
	settled := make(chan struct{})
	n.step(func(m *control.Machine) {
		m.Confirm(func() { n.step(func(m *control.Machine) { m.Fence(func() { close(settled) }) }) })
		m.EndStep()
	})
	select {
	case <-settled:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("waiting for the other routers to route elsewhere: %w", ctx.Err())
	case <-n.ctx.Done():
		return fmt.Errorf("waiting for the other routers to route elsewhere: %w", n.ctx.Err())
	}
}
