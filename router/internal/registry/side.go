package registry

import (
	"github.com/wamp-operator/wamp-operator/internal/rules/majority"
)

// Side returns a tally for counting a majority of the routers, which initially contains only this replica.
func (t *Table) Side() majority.Supporters {
	size := t.Quorum.Load()
	side := majority.NewSupporters(size)
	side.Add(majority.Voter{MinSize: t.MinSize.Load(), Size: size})
	return side
}

// EmptySide returns a tally for counting a majority of the routers, which initially contains no replica.
func (t *Table) EmptySide() majority.Supporters { return majority.NewSupporters(t.Quorum.Load()) }

// Voter returns the two numbers that decide how the router m counts toward a majority while the cluster is scaled: the
// smallest replica count at which m exists, and the replica count that m has announced. A caller outside of the control loop
// must first read when m last answered a heartbeat, so that it sees the count that m announced before that answer.
func (m *Member) Voter() majority.Voter {
	return majority.Voter{MinSize: m.MinSize.Load(), Size: m.Size.Load()}
}
