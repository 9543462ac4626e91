package cluster

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/cluster/link"
	"github.com/wamp-operator/wamp-operator/router/cluster/member"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/backlog"
)

// serveLink uses a link until it breaks.
func (n *Node) serveLink(l *link.Link) {
	events := &eventLink{link: l}
	m := n.useLink(l, events)
	n.logger.Info("linked to member", "member", l.To, "protocol", l.Version())
	var f frame
	err := l.Run(link.Handler{
		Messages: func(received [][]byte) error { return n.onMessages(m, received) },
		Frame: func(b []byte, via *backlog.Via) error {
			if err := parseFrame(b, &f); err != nil {
				return err
			}
			f.via = via
			n.onFrame(m, events, &f)
			return nil
		},
		Silent:    func(silent bool) { n.step(func(m *control.Machine) { m.SetLinkSilent(l.To, silent) }) },
		Confirmed: func(sent time.Time) { m.LastConfirmed.Store(registry.MonotonicNanos(sent)) },
		Throttled: n.throttled,
	})
	events.outbox.Close()
	n.logger.Info("link to member broke", "member", l.To, "error", err)
	n.unlink(l)
}

// onMessages passes the control messages of a member to the machine.
func (n *Node) onMessages(from *registry.Member, received [][]byte) error {
	msgs := make([]control.Message, 0, len(received))
	for _, b := range received {
		msg, err := control.Parse(b)
		if err != nil {
			return err
		}
		if f, ok := msg.(*control.WholeList); ok {
			f.Compare(n.table, from)
		}
		msgs = append(msgs, msg)
	}
	for len(msgs) > 0 {
		n.step(func(m *control.Machine) { msgs = m.Receive(from.ID, msgs) })
	}
	return nil
}

// frameLink sends frames on a link.
type frameLink struct {
	*link.Link
	table  *registry.Table
	events *eventLink
}

func (l frameLink) send(f *frame) bool {
	f.setNameFor(l.table, l.Version())
	return l.SendFrame(f.via, frameSize(f), func(dst []byte) ([]byte, error) { return appendFrame(dst, f), nil })
}

// useLink replaces the current link to a member.
func (n *Node) useLink(l *link.Link, events *eventLink) *registry.Member {
	for {
		var old *link.Link
		var used *registry.Member
		n.step(func(m *control.Machine) {
			if old = n.active[l.To]; old != nil {
				return
			}
			n.active[l.To] = l
			used = m.AddPeer(l.To, l.Replica).Member
			var calls registry.Link = frameLink{l, n.table, events}
			used.Link.Store(&calls)
			used.SupportsTickets.Store(true)
			used.LastConfirmed.Store(0)
			used.SupportsMarks.Store(true)
			used.Protocol.Store(uint32(l.Version()))
			n.calls.linkRenewed(used)
			m.LinkUp(l.To, l.Replica)
		})
		if old == nil {
			return used
		}
		// The other side has noticed that the old link broke before this side did.
		old.Close(link.ErrClosed)
		<-old.Ended // nothing more arrives on it
		n.unlink(old)
	}
}

// unlink removes a broken link, once. It is a single step. If the next link came up between the
// removal and LinkDown, the machine would take the new link for broken.
func (n *Node) unlink(l *link.Link) {
	var lost *registry.Member
	var last uint64
	n.step(func(m *control.Machine) {
		if n.active[l.To] != l {
			return
		}
		delete(n.active, l.To)
		lost = m.Peer(l.To).Member
		last = n.calls.last.Load()
		done := n.fences.drop(lost)
		m.LinkDown(l.To)
		for _, fence := range done {
			m.FenceDone(fence)
		}
	})
	if lost != nil {
		n.slowTopics.forget(lost)
		n.calls.answerLostCalls(lost, last)
	}
}

func (n *Node) onFrame(from *registry.Member, events *eventLink, f *frame) {
	if isBarrier(f) {
		n.onBarrier(from, f)
		return
	}
	switch f.kind {
	case frameFence:
		sendTo(from, &frame{kind: frameFenced, call: f.call})
	case frameFenced:
		n.step(func(m *control.Machine) {
			if n.fences.back(f.call, from) {
				m.FenceDone(f.call)
			}
		})
	case frameEvent, frameKeep:
		n.onEvent(from, events, f)
	case frameDelivered:
		events.outbox.Confirm(f.realm, f.seq)
	case frameSlow, frameSlowOver:
		n.slowTopics.mark(topicKey{f.realm, f.text}, from, f.slowReport())
	default:
		n.calls.receive(from, f)
	}
}

// witnesses returns the linked members that have reported a link to the given member.
func (n *Node) witnesses(id member.ID) (members []link.Neighbor) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, p := range n.m.Peers {
		if p.Linked && p.Reaches[id] {
			members = append(members, link.Neighbor{ID: p.ID, Replica: p.Replica})
		}
	}
	return members
}
