package budget

// Floors shrink when realms are added, while the older realms keep what they took. So the reserve may have no room for
// the floor of a new realm. That floor then applies only up to a ceiling for all realms together. A floor for which the
// reserve once had room is assured: it always applies, whatever other realms hold. They can hold more than was admitted,
// because the memory of the cluster's lists is counted afterwards and cannot be refused.

// ceiling limits a floor that is not assured yet. Both amounts are uses of the budget's parent.
type ceiling struct {
	// most is the use up to which the floor applies.
	most int64
	// shared is the use at which the reserve begins. Up to that, the reserve has room for all floors.
	shared int64
}

// undecided is the ceiling of a realm that is not served.
var undecided = &ceiling{shared: -1}

// belowCeiling reports whether the floor of b applies to n more bytes.
func (b *Budget) belowCeiling(n int64) bool {
	c := b.ceiling.Load()
	if c == nil {
		return true
	}
	used := b.parent.Used()
	if used <= c.shared {
		b.ceiling.CompareAndSwap(c, nil)
	}
	return used+n <= c.most
}

// assureFloors assures the floors of budgets with one parent if the reserve has room for all. Otherwise, those that are
// not assured yet may use what the others leave.
func assureFloors(budgets []*Budget, shared, reserve int64) {
	var assured, wanted int64 // the unused parts of the floors
	var waiting []*Budget
	for _, b := range budgets {
		unused := max(0, b.floor.Load()-b.Used())
		if b.ceiling.Load() == nil {
			assured += unused
		} else {
			wanted += unused
			waiting = append(waiting, b)
		}
	}
	if len(waiting) == 0 {
		return
	}
	c := &ceiling{most: shared + reserve - assured, shared: shared}
	if waiting[0].parent.Used()+wanted <= c.most {
		c = nil
	}
	for _, b := range waiting {
		b.ceiling.Store(c)
	}
}
