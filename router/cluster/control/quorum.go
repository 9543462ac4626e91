package control

import (
	"strconv"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// A cluster in Majority mode grows and shrinks by one replica at a time, and its replicas learn of the new size at
// different moments. A replica is added before the configured size includes it, since it may never start. It may also
// be left out of that size before it stops. Meanwhile it is uncounted: its number is not below the configured size.
//
// Four replicas that all take the size for three could split into two majorities. So a replica takes the size for one
// more while it is uncounted itself, or has an uncounted peer. A majority of n replicas and a majority of the same n and
// one more always share a replica. So counted replicas that are a majority of n keep their mandate and their terms while
// the other one starts.
//
// The cluster also grows while a replica is cut off from its configuration. So replicas announce their configured sizes.
// A replica keeps to its own size n only if more than half of n replicas have announced no larger one. Otherwise it takes
// the largest. Either way, a majority of n takes more than half of n replicas whose size is at most n. The operator
// adds replica n+2 only when there are fewer of these (controllers/internal/scaling).
//
// A peer supports the size n only while it answers. Its link is no evidence: after a pause of this replica, in which the
// cluster may have grown, a broken link still stands for linkTimeout.

// clusterSize is what Table.Quorum is derived from.
type clusterSize struct {
	// configured is the argument of SetQuorum.
	configured int
	// effective is the result of effectiveSize at the last updateQuorum.
	effective int
	// namePrefix precedes the number in the name of a replica. It is empty if replicas have no numbers.
	namePrefix string
}

// leavesOut reports whether a size leaves out a replica.
func (s clusterSize) leavesOut(size int, replica string) bool {
	digits, hasPrefix := strings.CutPrefix(replica, s.namePrefix)
	number, err := strconv.Atoi(digits)
	return s.namePrefix != "" && hasPrefix && err == nil && number >= size
}

// SetNamePrefix sets what precedes the number in the names of the replicas, which count from 0.
func (m *Machine) SetNamePrefix(prefix string) {
	m.size.namePrefix = prefix
	m.updateQuorum()
}

// announceSize sends the configured size to a peer, ahead of all votes that are given with that size.
func (m *Machine) announceSize(p *Peer) {
	if m.size.configured != 0 {
		m.Send(p, &electionNews{Replicas: m.size.configured})
	}
}

// onSize notes the size that a peer has announced. It ignores 0.
func (m *Machine) onSize(p *Peer, size int) {
	if size > 0 {
		p.size = size
		m.updateQuorum()
	}
}

// effectiveSize returns the configured size, or the larger one of a peer.
func (m *Machine) effectiveSize() int {
	own := m.size.configured
	largest := own
	notLarger := 1
	recent := registry.MonotonicNanos(m.Now.Add(-registry.LeaseDuration))
	for _, p := range m.Peers {
		switch {
		case !p.Live() || p.size == 0:
		case p.size > own:
			largest = max(largest, p.size)
		case p.Linked && max(p.LastConfirmed.Load(), p.LastLinkCheck.Load()) > recent:
			notLarger++
		}
	}
	if 2*notLarger > own {
		return own
	}
	return largest
}

// updateQuorum derives Table.Quorum from the sizes and the members. A peer stays live for longer than its confirmations
// count.
func (m *Machine) updateQuorum() {
	size := m.effectiveSize()
	m.size.effective = size
	if m.Table.Counted.Load() != int64(size) {
		m.Table.Counted.Store(0) // calls read it after the flags, which change now
	}
	hasUncounted := false
	for _, p := range m.Peers {
		uncounted := m.size.leavesOut(size, p.Replica)
		p.Uncounted.Store(uncounted)
		hasUncounted = hasUncounted || uncounted && p.Live()
	}
	switch {
	case size > 0 && m.size.leavesOut(size, m.Self.Replica):
		m.Table.Quorum.Store(int64(size + 1))
	case size > 1 && hasUncounted:
		m.Table.Counted.Store(int64(size))
		m.Table.Quorum.Store(int64(size + 1))
	default:
		m.Table.Quorum.Store(int64(size))
	}
}
