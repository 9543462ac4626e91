package registry

import "github.com/google/btree"

// maxLinearLoadScan is the number of callees up to which comparing all their loads is cheaper than using a LoadOrder.
const maxLinearLoadScan = 16

// LoadOrder finds the least busy callee of a long list in O(log n). It is not safe for concurrent use. The zero value
// is ready to use.
//
// The callees are sorted by cached loads, which must not exceed their current loads. An increase is noticed when the callee
// is about to be picked. A decrease must be reported with Update. Update is not called at the end of calls that began before
// the procedure was switched to LeastBusy. So with n callees, all loads are read again after every n picks.
type LoadOrder struct {
	// list is the callee list whose loads are cached, or nil.
	list *CalleeList
	// loads holds the cached load for each index of list.Entries. sorted holds the same callees, ordered by load.
	loads  []Load
	sorted *btree.BTreeG[rankedCallee]
	// choicesLeft is the number of choices until all loads are read again.
	choicesLeft int
}

// rankedCallee is a callee with its cached load, as an element of LoadOrder.sorted.
type rankedCallee struct {
	load  Load
	index int // in CalleeList.Entries
}

func (c rankedCallee) less(b rankedCallee) bool {
	order := c.load.compare(b.load)
	return order < 0 || order == 0 && c.index < b.index
}

// Forget discards the cached loads, so that the next pick reads them all again.
func (o *LoadOrder) Forget() { o.list = nil }

// Update refreshes the cached load of the callee with the registration sequence number stamp.
func (o *LoadOrder) Update(stamp uint64, loadOf func(*Entry) Load) {
	if o.list == nil {
		return
	}
	entries := o.list.Entries
	for i := o.list.indexAfter(stamp) - 1; i >= 0 && entries[i].Stamp == stamp; i-- {
		o.move(i, loadOf(&entries[i]))
	}
}

func (o *LoadOrder) move(index int, load Load) {
	o.sorted.Delete(rankedCallee{o.loads[index], index})
	o.loads[index] = load
	o.sorted.ReplaceOrInsert(rankedCallee{load, index})
}

// read caches the current loads of all callees in v, and sorts the callees by load.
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

// pick returns the least busy callee that s allows and that is below its concurrency limit, or nil. A tie goes to the first
// callee at or after the index start, wrapping around.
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

// firstFrom searches the callees in the order of load, starting at the given element. It returns the first callee that s
// allows and whose cached load is below its concurrency limit.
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
