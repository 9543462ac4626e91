package cluster

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/core"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/link"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// A router confirms another router's heartbeat only after it has handled the control messages before it, because the
// protocol that assigns procedures to routers relies on that order. So slow processing at either end delays the
// confirmation. That would needlessly deactivate an elected callee, whose router only needs to know that the routers that
// voted for it are still connected. So while confirmations are late, a router sends liveness probes, called link checks, on
// the separate connection that carries calls. A link check is a wire.Fence frame whose number is its send time, and routers
// of every release answer it.

const (
	// linkCheckBit is the bit in wire.Fence.Number that marks the frame as a liveness probe of the link. Without the bit, the
	// frame asks for confirmation that earlier calls or events have arrived.
	linkCheckBit = 1 << 63
	// checkLinkAfter is the age of the last confirmed heartbeat at which a router begins to probe the link over its
	// connection for calls.
	checkLinkAfter = 2*link.HeartbeatInterval + link.CheckInterval
	// checkLinkUntil is the age of the last confirmed heartbeat at which a router stops probing the link over its connection
	// for calls. The probes would otherwise keep a link alive whose control connection is broken.
	checkLinkUntil = 5 * time.Second
)

// checkLinks sends liveness probes to the routers that are late in confirming heartbeats, if the partitionPolicy is
// Majority. It runs until the node closes.
func (n *Node) checkLinks() {
	for {
		interval := link.CheckInterval
		if !n.hasOtherMembers() {
			interval = core.RestInterval
		}
		select {
		case <-n.ctx.Done():
			return
		case <-n.grid.Next(interval):
		}
		if n.table.Quorum.Load() == 0 {
			continue
		}
		now := registry.MonotonicNanos(time.Now())
		n.table.Members.Range(func(_, value any) bool {
			m := value.(*registry.Member)
			if needsLinkCheck(m, now) {
				wire.Send(m, nil, wire.Fence{Number: linkCheckBit | uint64(now)})
			}
			return true
		})
	}
}

func (n *Node) hasOtherMembers() bool {
	for _, m := range n.table.Members.Range {
		if m != n.self {
			return true
		}
	}
	return false
}

// needsLinkCheck reports whether the link to the router m should be probed, because the last heartbeat that m has confirmed
// is between checkLinkAfter and checkLinkUntil old. A new link without any confirmation is probed until it is checkLinkUntil
// old.
func needsLinkCheck(m *registry.Member, now int64) bool {
	confirmed := m.LastConfirmed.Load()
	if confirmed != 0 {
		age := time.Duration(now - confirmed)
		return age > checkLinkAfter && age < checkLinkUntil
	}
	current := m.Link.Load()
	if current == nil || !m.Up.Load() {
		return false
	}
	l, ok := (*current).(*nodeLink)
	return ok && time.Since(l.UpSince) < checkLinkUntil
}

// isLinkCheckRequest reports whether f is another router's probe of whether the link is alive.
func isLinkCheckRequest(f *wire.Frame) bool {
	return f.Kind == wire.KindFence && f.Fence().Number&linkCheckBit != 0
}

// receiveLinkCheck handles f if it answers this router's probe of whether the link is alive, and reports whether it does.
func receiveLinkCheck(from *registry.Member, f *wire.Frame) bool {
	if f.Kind != wire.KindFenceAck || f.FenceAck().Number&linkCheckBit == 0 {
		return false
	}
	sent := int64(f.FenceAck().Number &^ linkCheckBit)
	if sent <= registry.MonotonicNanos(time.Now()) {
		from.LastLinkCheck.Store(sent)
	}
	return true
}
