package registry

import "github.com/google/btree"

// fewLoads is the length up to which comparing the loads of all callees is cheaper than a LoadOrder.
const fewLoads = 16

// LoadOrder finds the least busy callee of a long list in O(log n). It is not safe for concurrent use. The zero value
// is ready to use.
//
// It sorts the callees by the loads that it has last read, which are never above their present loads. A load that has
// risen is noticed when its callee comes up first. A load that has fallen must be reported with Update. Calls that
// began before the procedure had LeastBusy end without a report, so all loads are read again after as many choices as
// there are callees.
type LoadOrder struct {
	// list is nil if no loads are known.
	list *CalleeList
	// loads is indexed like list.Entries, and sorted has one element for each of them.
	loads  []Load
	sorted *btree.BTreeG[rankedCallee]
	// choicesLeft is the number of choices until all loads are read again.
	choicesLeft int
}

// rankedCallee is a callee in a LoadOrder.
type rankedCallee struct {
	load  Load
	index int // in CalleeList.Entries
}

func (a rankedCallee) less(b rankedCallee) bool {
	order := a.load.compare(b.load)
	return order < 0 || order == 0 && a.index < b.index
}

// Forget makes the next choice read all loads.
func (o *LoadOrder) Forget() { o.list = nil }

// Update reads the load of the callee with a stamp again.
func (o *LoadOrder) Update(stamp uint64, loadOf func(*Entry) Load) {
	if o.list == nil {
		return
	}
	entries := o.list.Entries
	for i := o.list.after(stamp) - 1; i >= 0 && entries[i].Stamp == stamp; i-- {
		o.move(i, loadOf(&entries[i]))
	}
}

func (o *LoadOrder) move(index int, load Load) {
	o.sorted.Delete(rankedCallee{o.loads[index], index})
	o.loads[index] = load
	o.sorted.ReplaceOrInsert(rankedCallee{load, index})
}

// read sorts the callees of a list by their loads.
func (o *LoadOrder) read(v *CalleeList, loadOf func(*Entry) Load) {
	const degree = 16
	o.list = v
	o.loads = make([]Load, len(v.Entries))
	o.sorted = btree.NewG(degree, rankedCallee.less)
	o.choicesLeft = len(v.Entries)
	for i := range v.Entries {
		o.loads[i] = loadOf(&v.Entries[i])
		o.sorted.ReplaceOrInsert(rankedCallee{o.loads[i], i})
	}
}

// pick returns the least busy callee that s allows and that is not full, or nil. Of several, it returns the first one
// from the index start on, in the order of the rotation.
func (o *LoadOrder) pick(v *CalleeList, start int, s *Skip) *Entry {
	if o.list != v || o.choicesLeft == 0 {
		o.read(v, s.Load)
	}
	o.choicesLeft--
	for {
		least, found := o.firstFrom(rankedCallee{}, s)
		if !found {
			return nil
		}
		if least.index < start {
			next, found := o.firstFrom(rankedCallee{least.load, start}, s)
			if found && next.load.compare(least.load) == 0 {
				least = next
			}
		}
		e := &v.Entries[least.index]
		load := s.Load(e)
		if load == least.load {
			return e
		}
		o.move(least.index, load)
	}
}

// firstFrom returns the first callee from a position on that s allows and that is not known to be full.
func (o *LoadOrder) firstFrom(from rankedCallee, s *Skip) (first rankedCallee, found bool) {
	o.sorted.AscendGreaterOrEqual(from, func(c rankedCallee) bool {
		switch {
		case !s.allows(&o.list.Entries[c.index]):
		case c.load.Full():
			s.Full = true
		default:
			first = c
			found = true
		}
		return !found
	})
	return first, found
}
