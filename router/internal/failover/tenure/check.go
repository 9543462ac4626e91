package tenure

import (
	"errors"
	"fmt"
	"maps"
	"slices"
)

// Check verifies the index that tracks which procedures are being voted on, have an elected callee or are covered by a
// lease. It scans all state, and is meant for tests to call between two inputs.
func Check(l *Ledger) error {
	var errs []error
	for _, election := range slices.SortedFunc(maps.Keys(l.scopes.byElection), Key.Compare) {
		for _, t := range l.scopes.byElection[election] {
			errs = append(errs, l.checkScopeState(t))
		}
	}
	return errors.Join(errs...)
}

func (l *Ledger) checkScopeState(t *ScopeState) error {
	switch {
	case len(t.tenures) == 0 && t.lease == nil:
		return fmt.Errorf("%s: a scope state has neither a tenure nor a lease", t.election.URI)
	case t.lease != nil && (t.lease != l.leases[t.election] || t.lease.scopeState != t):
		return fmt.Errorf("%s: the lease of a scope state is not in the ledger", t.election.URI)
	}
	for _, other := range t.overlaps {
		if !slices.Contains(other.overlaps, t) {
			return fmt.Errorf("%s overlaps %s, but not the reverse", t.election.URI, other.election.URI)
		}
	}
	return nil
}
