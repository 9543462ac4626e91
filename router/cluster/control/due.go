package control

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// maxChangesPerRound bounds how many standbys of a procedure change in one reconciliation, since each change copies the
// list. The next reconciliation continues. Standbys that stay as they are do not count: deriving one costs the same
// however long the list is, whereas each further reconciliation reads the whole list.
const maxChangesPerRound = 32

// dueState finds the callees of a procedure whose standing may change, without reading the whole list.
type dueState struct {
	// pending has the stamp of each callee here that is due, has a time to wake, has a seat and is not a standby,
	// or has registered since the last reconciliation. It may have further stamps, which the next one removes.
	pending map[uint64]struct{}
	// seated reports that every callee here has been derived, or is pending. A list that rests in its service begins
	// so, although it has no seats: its standbys were derived under an earlier watch, and only a declaration or a
	// change of their own records makes them due.
	seated bool
	// allDue makes all callees here due at the next reconciliation, renamed those with one of these instance names.
	allDue  bool
	renamed map[string]struct{}
	// named has the stamps of the seats that have an instance name, by that name.
	named map[string][]uint64
	// resumeAt is the stamp of the first standby that the last reconciliation had to leave for later.
	resumeAt uint64
	// next is the result of CalleeList.Next for nextIn. That also depends on the members, so nextIn is nil outside of
	// a reconciliation.
	next   *registry.Entry
	nextIn *registry.CalleeList
}

// nextOf returns v.Next, without a search for each standby.
func (d *dueState) nextOf(v *registry.CalleeList) *registry.Entry {
	if d.nextIn != v {
		d.next = v.Next()
		d.nextIn = v
	}
	return d.next
}

func (d *dueState) addPending(stamp uint64) {
	if d.pending == nil {
		d.pending = map[uint64]struct{}{}
	}
	d.pending[stamp] = struct{}{}
}

// markDue derives the standing of the callee at the next reconciliation of its procedure.
func (c *callee) markDue() {
	c.due = true
	c.watch.addPending(c.entry.Stamp)
}

// noteRenamed makes the callees here with an instance name due.
func (w *watch) noteRenamed(instance string) {
	if len(w.seats) == 0 {
		return
	}
	if w.renamed == nil {
		w.renamed = map[string]struct{}{}
	}
	w.renamed[instance] = struct{}{}
}

func (w *watch) addSeat(stamp uint64, s *seat) {
	if w.seats == nil {
		w.seats = map[uint64]*seat{}
	}
	w.seats[stamp] = s
	w.addPending(stamp)
	if s.instance == "" {
		return
	}
	if w.named == nil {
		w.named = map[string][]uint64{}
	}
	w.named[s.instance] = append(w.named[s.instance], stamp)
}

func (w *watch) removeSeat(stamp uint64) {
	s := w.seats[stamp]
	delete(w.seats, stamp)
	delete(w.pending, stamp)
	if s == nil || s.instance == "" {
		return
	}
	w.named[s.instance] = slices.DeleteFunc(w.named[s.instance], func(other uint64) bool { return other == stamp })
	if len(w.named[s.instance]) == 0 {
		delete(w.named, s.instance)
	}
}

// takePending empties pending and returns its stamps in ascending order, beginning at resumeAt.
// seated reports that every callee here needs a seat.
func (w *watch) takePending(v *registry.CalleeList, seated bool) []uint64 {
	if w.allDue || seated && !w.seated {
		for i := range v.Entries {
			if e := &v.Entries[i]; e.Handle != nil {
				w.addPending(e.Stamp)
			}
		}
	}
	w.seated = seated
	for instance := range w.renamed {
		for _, stamp := range w.named[instance] {
			w.addPending(stamp)
		}
	}
	stamps := slices.Sorted(maps.Keys(w.pending))
	w.pending = nil
	start, _ := slices.BinarySearch(stamps, w.resumeAt)
	w.resumeAt = 0
	return slices.Concat(stamps[start:], stamps[:start])
}

// dueCallee is a callee here whose standing may change.
type dueCallee struct {
	stamp uint64
	// urgent reports that it has a tenure or is the next to claim one, so it is never left for later.
	urgent bool
}

// dueCallees returns the callees here whose standing may change.
func (m *Machine) dueCallees(w *watch, v *registry.CalleeList) (due []dueCallee) {
	d := m.Table.Declaration(w.key)
	seated := v.Held || m.declaredFailover(w.key) != nil || d != nil && d.Traffic != nil && !v.Open()
	var next *registry.Entry
	if v.Held && v.Holder() == nil {
		next = w.nextOf(v)
	}
	if next != nil && next.Handle != nil {
		w.addPending(next.Stamp)
	}
	for _, stamp := range w.takePending(v, seated) {
		e := v.FindLocal(stamp)
		s := w.seats[stamp]
		switch {
		case e == nil, s == nil && !seated:
		case e == next || e.Standing().Phase != standing.Standby:
			w.addPending(stamp)
			due = append(due, dueCallee{stamp: stamp, urgent: true})
		case s == nil || w.isDue(s, m.Now):
			due = append(due, dueCallee{stamp: stamp})
		case !s.wakeAt.IsZero():
			m.postpone(w, stamp)
		}
	}
	w.allDue = false
	w.renamed = nil
	return due
}

// reconcileDue derives the standings of the callees here that are due.
func (m *Machine) reconcileDue(w *watch, p *registry.Procedure, working workCache) {
	changes := 0
	for _, due := range m.dueCallees(w, p.Callees()) {
		before := p.Callees()
		e := before.FindLocal(due.stamp)
		switch {
		case e == nil:
		case due.urgent:
			m.reconcileCallee(m.callee(w, p, e), working)
		case changes < maxChangesPerRound:
			m.reconcileCallee(m.callee(w, p, e), working)
			if p.Callees() != before {
				changes++
			}
		default:
			if s := w.seats[due.stamp]; s != nil {
				s.due = true
			}
			w.resumeAt = cmp.Or(w.resumeAt, due.stamp)
			m.postpone(w, due.stamp)
		}
	}
	w.next = nil
	w.nextIn = nil
}

// postpone looks at a callee again at the next tick.
func (m *Machine) postpone(w *watch, stamp uint64) {
	w.addPending(stamp)
	m.failover.timed[w.id] = struct{}{}
}

func (w *watch) isDue(s *seat, now time.Time) bool {
	_, renamed := w.renamed[s.instance]
	return s.due || w.allDue || renamed || !s.wakeAt.IsZero() && !now.Before(s.wakeAt)
}
