package cluster

import (
	"errors"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/view/linkhealth"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/link"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// LinkHealth returns statistics on the disconnections and round-trip times of the link to each other replica.
func (n *Node) LinkHealth() []linkhealth.Peer { return n.linkHealth.Peers() }

// ping implements link.Handler.Ping.
func (l *nodeLink) ping(via *backlog.Via, large bool) {
	wire.SendOn(l, via, wire.Ping{Sent: time.Since(l.UpSince), Large: large})
}

// onPing answers a ping, or records the round trip of an answer.
func (n *Node) onPing(l *nodeLink, f *wire.Frame) {
	ping := f.Ping()
	if ping.Answer {
		n.linkHealth.RecordRoundTrip(l.Replica, time.Since(l.UpSince)-ping.Sent)
		return
	}
	ping.Answer = true
	wire.SendOn(l, f.Via, ping)
}

// relayOf returns the third router through which the link l is tunneled, or nil if l is direct.
func (n *Node) relayOf(l *link.Link) *registry.Member {
	if l.Direct() {
		return nil
	}
	for _, m := range n.table.AllMembers() {
		if m.Replica == l.RelayedBy && m.Connected.Load() {
			return m
		}
	}
	return nil
}

// recordLinkEnd records why a link has ended, once.
func (n *Node) recordLinkEnd(l *nodeLink, err error) {
	reason := linkhealth.ReasonOf(err)
	if errors.Is(err, link.ErrClosed) { // the other side has replaced the link
		reason = linkhealth.Reset
	}
	if reason == linkhealth.Reset && !l.Direct() && l.relay != nil && l.relay.Draining.Load() {
		reason = linkhealth.Planned
	}
	l.endRecorded.Do(func() { n.linkHealth.RecordLinkDown(l.Replica, string(l.To), reason) })
}
