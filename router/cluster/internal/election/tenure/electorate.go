package tenure

import (
	"cmp"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
)

// This file has rule 7 of the package comment.

// Electorate returns the number of routers of which the votes of a holder of this router must be a majority, or nil if the
// seat has no ballot. Each call is checked against it, because calls see a smaller cluster before the ledger does.
func (l *Ledger) Electorate(seat Seat) *atomic.Int64 {
	b := l.ballots[seat]
	if b == nil {
		return nil
	}
	return &b.electorate
}

// UpdateElectorates must be called in each step that changes the size of the cluster.
func (l *Ledger) UpdateElectorates() {
	for _, b := range l.ballots {
		l.updateElectorate(b)
	}
}

func (l *Ledger) updateElectorate(b *ballot) {
	size := cmp.Or(l.table.Counted.Load(), l.table.Quorum.Load())
	switch {
	case !b.backed:
		b.electorate.Store(0)
	case size > b.electorate.Load(), l.isBacked(b), l.table.Flaw.Is(flaw.ShrinkWhileSuspended):
		b.electorate.Store(size)
	}
}
