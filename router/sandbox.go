package router

import (
	"github.com/wamp-operator/wamp-operator/router/internal/base/socket"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/fabric"
)

// warnOfSandbox logs that silent callees are not detected where the kernel hides the state of TCP connections.
func (r *Router) warnOfSandbox() {
	_, realSockets := r.cfg.Fabric.(fabric.Sockets)
	if realSockets && socket.LacksTCPState() {
		r.log.Warn("the kernel does not report TCP acknowledgements, as under gVisor: failover.unreachableAfter has no effect; set failover.unresponsiveAfter")
	}
}
