package transport

import (
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
)

// heartbeat decides when a client gets a pong that it did not ask for (RFC 6455, section 5.5.3).
//
// A client that pings concludes from a missing pong that the router is dead. But its ping can wait behind its own messages:
// on a slow network, or while a limit keeps the router from reading the connection. The router cannot see such a ping. So a
// client that has pinged before gets a pong at each periodic check at which a ping may be waiting. Clients that never ping
// get no such pongs.
type heartbeat struct {
	clientPings atomic.Bool // the client has sent a ping
	hasNewInput atomic.Bool // bytes have arrived since the last ping or pong, and since the last check
}

// noteInput records that bytes have arrived.
func (h *heartbeat) noteInput() {
	if h.clientPings.Load() && !h.hasNewInput.Load() {
		h.hasNewInput.Store(true)
	}
}

// noteControl records that a ping or a pong was received. The argument more is true if further bytes have arrived behind it.
func (h *heartbeat) noteControl(kind frameKind, more bool) {
	if kind == framePing {
		h.clientPings.Store(true)
	}
	h.hasNewInput.Store(more)
}

// LacksHeartbeats implements Conn.
func (cn *conn) LacksHeartbeats() bool { return !cn.heartbeat.clientPings.Load() }

// heartbeatDue reports whether the client should get an unsolicited pong at this periodic check. Queued output makes the
// pong unnecessary.
func (cn *conn) heartbeatDue() bool {
	if !cn.heartbeat.clientPings.Load() || cn.in.dialed { // in.dialed never changes, so any goroutine may read it
		return false
	}
	input := cn.heartbeat.hasNewInput.Swap(false)
	blocked := cn.readSince.Load() == 0
	return (input || blocked) && cn.out.queued.Load() == 0
}

// sendHeartbeat sends an empty pong.
func (cn *conn) sendHeartbeat(via *backlog.Via) {
	cn.out.mu.Lock()
	if cn.closing.Load() {
		cn.out.mu.Unlock()
		return
	}
	cn.sendControl(via, framePong, nil)
}
