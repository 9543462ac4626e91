package control

import "github.com/wamp-operator/wamp-operator/router/internal/gossip/member"

// With partitionPolicy Majority, a router without links is gone only after LeaseExpiry, and all calls of its rotations would wait
// that long. Broken links alone do not allow a faster take-over: a router that has not noticed them still gives turns to its own
// callees, beside the new owner. So its slots move early only if its host reports that the process has exited, in a way that a
// firewall's resets and the exit of a proxy do not; see link.Mesh.HasExited.
//
// Only a proxy that keeps even the source port looks the same. But the router behind it sees its links break too, and gives up its slots;
// see Machine.LinkDown. All that needs exclusion, such as the registration of a single procedure, still waits until the router is gone.

// requestExitCheck asks the Machine's caller once whether p has exited, when no router has had a link to p for GoneAfter.
func (m *Machine) requestExitCheck(p *Peer) {
	if m.Table.Quorum.Load() == 0 || p.exitChecked || !p.Live() || m.Now.Sub(p.DownSince) < GoneAfter || m.ReachedByOthers(p) {
		return
	}
	p.exitChecked = true
	m.Out.ExitChecks = append(m.Out.ExitChecks, p.ID)
}

// MemberExited records that the process of a member in Output.ExitChecks has exited.
func (m *Machine) MemberExited(id member.ID) {
	if p := m.Peer(id); p != nil && p.exitChecked {
		m.logger.Info("router has exited: its host has closed its connections and its port", "member", id)
		p.exited = true
		m.membershipChanged = true
	}
	m.EndStep()
}

// sharesSlots reports whether the peer may own slots, so that a slot claim waits for its answer.
func (p *Peer) sharesSlots() bool { return p.Live() && !p.exited }
