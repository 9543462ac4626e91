package cluster

import (
	"context"
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/cluster/control"
)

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
