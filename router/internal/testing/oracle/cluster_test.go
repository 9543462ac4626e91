package oracle

import (
	"context"
	"net"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// routers is the cluster that a plan runs on. Most methods are those of routertest.Cluster.
type routers interface {
	Size() int
	Running() []int
	Ready() []int
	Settle()

	Address(i int) string
	NetDial(ctx context.Context, network, address string) (net.Conn, error)

	Procedures(i int) []v1alpha1.RouterProcedureState
	Metrics(replicas ...int) routertest.Metrics
	LinkBytes() int

	Start(i int)
	Drain(i int) <-chan struct{}
	Kill(i int)
	Pause(i int)
	Resume(i int)
	Split(side ...int)
	Heal()
}

// virtualCluster runs routers in this process, in virtual time.
type virtualCluster struct{ *routertest.Cluster }

// Procedures returns the procedures that a replica lists.
func (c virtualCluster) Procedures(i int) []v1alpha1.RouterProcedureState {
	return slices.Collect(c.Router(i).Procedures)
}

// Start restarts a replica, and waits until it is ready.
func (c virtualCluster) Start(i int) { c.Cluster.Start(i) }
