package router

import (
	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
)

// warnOfSandbox logs a warning if the kernel hides the state of TCP connections, as gVisor does. The router then cannot
// detect unreachable callees.
func (r *Router) warnOfSandbox() {
	_, realSockets := r.cfg.Fabric.(cluster.Sockets)
	if realSockets && socket.LacksTCPState() {
		r.log.Warn("the kernel does not report TCP acknowledgements, as under gVisor: failover.unreachableAfter has no effect; set failover.unresponsiveAfter")
	}
}
