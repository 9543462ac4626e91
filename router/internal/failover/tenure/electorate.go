package tenure

import (
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// This file keeps an elected session from regaining a majority just because the cluster has shrunk: rule 7 of the package
// comment.

// Electorate returns the number of routers of which an elected local session needs a majority, or nil if no votes are
// tracked for it. Call routing must check the votes against this number, and not just against the current cluster size,
// which can shrink before the Ledger has handled the change.
func (l *Ledger) Electorate(candidateID CandidateID) *atomic.Int64 {
	b := l.ballots[candidateID]
	if b == nil {
		return nil
	}
	return &b.electorate
}

// UpdateElectorates recomputes the number of routers of which each elected local session needs a majority. It must be called
// whenever the cluster size that this router assumes changes, and before a peer's reported size changes.
func (l *Ledger) UpdateElectorates() {
	for _, b := range l.ballots {
		l.updateElectorate(b)
	}
}

func (l *Ledger) updateElectorate(b *ballot) {
	var own atomic.Int64
	own.Store(l.table.Quorum.Load())
	switch {
	case !b.hadMajority:
		b.electorate.Store(0)
	case l.hasValidMajority(b) && l.table.BackedAmong(&own, b.binding, l.now):
		b.electorate.Store(own.Load())
	default:
		b.electorate.Store(max(b.electorate.Load(), own.Load(), largestSize(b.binding)))
	}
}

// largestSize returns the largest cluster size that any router in votes reports. The cluster may have grown without this
// router's knowledge, and the larger cluster could elect another callee. A router whose connection has broken since its vote
// is ignored, because that vote never counts again.
func largestSize(votes []registry.Vote) (size int64) {
	for _, v := range votes {
		if v.Member.Connected.Load() && v == linkTo(v.Member) {
			size = max(size, v.Member.Size.Load())
		}
	}
	return size
}
