package admin

import (
	"net"
	"net/http"
	"slices"
	"sync"
)

// maxIdleConns limits the connections that await a request. They need no token, and take the same file descriptors as clients.
const maxIdleConns = 128

// idleConns closes the connection that has awaited a request the longest when there are more than maxIdleConns. Refusing new
// connections instead would fail the kubelet's probes.
type idleConns struct {
	mu    sync.Mutex
	conns []net.Conn // the oldest first
}

// track is a hook for http.Server.ConnState.
func (c *idleConns) track(conn net.Conn, state http.ConnState) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if state != http.StateNew && state != http.StateIdle {
		c.conns = slices.DeleteFunc(c.conns, func(idle net.Conn) bool { return idle == conn })
		return
	}
	c.conns = append(c.conns, conn)
	if len(c.conns) > maxIdleConns {
		_ = c.conns[0].Close()
		c.conns = slices.Delete(c.conns, 0, 1)
	}
}
