package registry

import "slices"

// pickByPolicy applies one of the five invocation policies to the callees that s allows. The list must not be empty.
// Its callees are in the order in which they registered.
//
//	single      the only callee
//	first       the callee that registered first
//	last        the callee that registered last
//	roundrobin  each callee in turn
//	random      any callee, with equal probability
//
// For roundrobin, cursor is the registration sequence number of the callee that got the previous call. The router that owns
// the procedure keeps the cursor, so the whole cluster has one rotation (Router.dispatch in package calls). With rotation:
// Replica, each router has a cursor of its own.
//
// Where an election has made one callee the active one, [CalleeList.Choose] returns that callee without asking the
// policy. The election ranks the candidates of first and last in the same order (package election).
func (l *CalleeList) pickByPolicy(cursor uint64, s *Skip) *Entry {
	switch l.Invoke {
	case Single:
		return l.pickSingle(s)
	case Last:
		return l.pickLast(s)
	case RoundRobin:
		return l.pickFrom(l.indexAfter(cursor), s)
	case Random:
		return l.pickRandom(s)
	default: // First
		return l.pickFrom(0, s)
	}
}

// pickSingle returns the only callee. After a split of the cluster there can be several for a moment. The call then goes to
// the callee that will keep its registration; see [CalleeList.Survivor].
func (l *CalleeList) pickSingle(s *Skip) *Entry {
	if l.newestWinsConflict {
		return l.pickLast(s)
	}
	return l.pickFrom(0, s)
}

// pickLast returns the last callee of the list that may get the call, or nil.
func (l *CalleeList) pickLast(s *Skip) *Entry {
	for i := len(l.Entries) - 1; i >= 0; i-- {
		if e := &l.Entries[i]; s.allows(e) {
			return e
		}
	}
	return nil
}

// pickFrom returns the first callee at or after the index start that may get the call, or nil. The search wraps around.
func (l *CalleeList) pickFrom(start int, s *Skip) *Entry {
	n := len(l.Entries)
	for i := range n {
		if e := &l.Entries[(start+i)%n]; s.allows(e) {
			return e
		}
	}
	return nil
}

// indexAfter returns the index of the first callee whose registration sequence number is larger than cursor, or the length of the
// list. Rotating by that number instead of by index skips or repeats no callee when others register or leave.
func (l *CalleeList) indexAfter(cursor uint64) int {
	at, _ := slices.BinarySearchFunc(l.Entries, cursor+1, func(e Entry, stamp uint64) int {
		if e.Stamp < stamp {
			return -1
		}
		return 1
	})
	return at
}

// pickRandom returns one of the callees that may get the call, each with the same probability, or nil. It first draws
// from the whole list, so that a few skipped callees do not cost a pass over all.
func (l *CalleeList) pickRandom(s *Skip) *Entry {
	for range 1 + len(l.Entries)/4 {
		e := &l.Entries[s.Random(len(l.Entries))]
		if s.allows(e) {
			return e
		}
	}
	var chosen *Entry
	allowed := 0
	for i := range l.Entries {
		if !s.allows(&l.Entries[i]) {
			continue
		}
		allowed++
		if allowed == 1 || s.Random(allowed) == 0 { // reservoir sampling
			chosen = &l.Entries[i]
		}
	}
	return chosen
}
