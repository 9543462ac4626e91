package control

import (
	"slices"
	"strconv"
	"strings"
)

// A cluster in Majority mode grows and shrinks by one replica at a time, and its replicas learn of the new size at
// different moments. A replica is added before the configured size includes it, since it may never start. It may also
// be left out of that size before it stops. Meanwhile it is uncounted: its number is not below the configured size.
//
// Four replicas that all take the size for three could split into two majorities. So a replica takes the size for one
// more while it is uncounted itself, or has an uncounted peer. A majority of n replicas and a majority of the same n and
// one more always share a replica. Number 0 of a cluster of one is in both, so it need not wait for the other.

// clusterSize is what Table.Quorum is derived from.
type clusterSize struct {
	// configured is the argument of SetQuorum.
	configured int
	// namePrefix precedes the number in the name of a replica. It is empty if replicas have no numbers.
	namePrefix string
}

// isUncounted reports whether the configured size leaves out a replica.
func (s clusterSize) isUncounted(replica string) bool {
	digits, hasPrefix := strings.CutPrefix(replica, s.namePrefix)
	number, err := strconv.Atoi(digits)
	return s.namePrefix != "" && hasPrefix && err == nil && number >= s.configured
}

// SetNamePrefix sets what precedes the number in the names of the replicas, which count from 0.
func (m *Machine) SetNamePrefix(prefix string) {
	m.size.namePrefix = prefix
	m.updateQuorum()
}

// updateQuorum derives Table.Quorum from the configured size and the members. A peer stays live for longer than its
// confirmations count.
func (m *Machine) updateQuorum() {
	quorum := m.size.configured
	uncounted := func(p *Peer) bool { return p.Live() && m.size.isUncounted(p.Replica) }
	if quorum > 0 && m.size.isUncounted(m.Self.Replica) || quorum > 1 && slices.ContainsFunc(m.Peers, uncounted) {
		quorum++
	}
	m.Table.Quorum.Store(int64(quorum))
}
