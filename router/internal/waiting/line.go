package waiting

import (
	"container/heap"
	"slices"
	"time"
)

// State is what a call waits for.
type State uint8

const (
	// ForCallee waits for a callee that can be reached. Every call begins here.
	ForCallee State = iota
	// ForRoom waits for a credit.
	ForRoom
	// Behind waits for an earlier call of the same caller to another procedure of the same callee.
	Behind
)

// Lane identifies calls that wait for the same thing. If the first of them cannot be sent, none can.
// Calls of one lane hold up none of another.
type Lane struct {
	State State
	// Callee is the stamp of the only callee that may take the calls, or 0.
	Callee uint64
	// Class separates calls for which different rules apply.
	Class string
}

// Call is the place of a call. The call keeps it when it is sent and returned.
type Call[T any] struct {
	Value T
	// Order sorts the calls of a line.
	Order uint64
	// Since is when it began to wait.
	Since time.Time
	// Size is its size in bytes.
	Size int

	lane    *lane[T]
	index   int
	entered time.Time     // its lane
	absent  time.Duration // before that
}

// Waits reports whether the call is in a line.
func (c *Call[T]) Waits() bool { return c.lane != nil }

// In reports whether the call waits in this state.
func (c *Call[T]) In(s State) bool { return c.lane != nil && c.lane.State == s }

// Absent returns how long the call has waited for a callee in total. The wait for room does not count.
func (c *Call[T]) Absent(now time.Time) time.Duration {
	if c.In(ForCallee) {
		return c.absent + now.Sub(c.entered)
	}
	return c.absent
}

// AddAbsent counts time without a callee that the call spent outside of a line.
func (c *Call[T]) AddAbsent(d time.Duration) { c.absent += d }

// Discount removes the last d from Absent, as far as the call has spent it in its lane.
func (c *Call[T]) Discount(d time.Duration, now time.Time) {
	if c.In(ForCallee) {
		c.absent -= min(d, now.Sub(c.entered))
	}
}

// Line contains the waiting calls of one procedure. The zero value is empty. It is not safe for
// concurrent use.
type Line[T any] struct{ lanes []*lane[T] }

// Put adds a call to a lane, or moves it there from another lane of the line.
func (l *Line[T]) Put(c *Call[T], to Lane, now time.Time) {
	l.Remove(c, now)
	if c.lane = l.find(to); c.lane == nil {
		c.lane = &lane[T]{Lane: to}
		l.lanes = append(l.lanes, c.lane)
	}
	c.entered = now
	c.lane.bytes += c.Size
	heap.Push(c.lane, c)
}

// Remove removes a call, if it waits.
func (l *Line[T]) Remove(c *Call[T], now time.Time) {
	from := c.lane
	if from == nil {
		return
	}
	c.absent, c.lane = c.Absent(now), nil
	from.bytes -= c.Size
	if heap.Remove(from, c.index); len(from.calls) == 0 {
		l.lanes = slices.DeleteFunc(l.lanes, func(other *lane[T]) bool { return other == from })
	}
}

func (l *Line[T]) find(key Lane) *lane[T] {
	for _, found := range l.lanes {
		if found.Lane == key {
			return found
		}
	}
	return nil
}

// Has reports whether calls wait in a lane.
func (l *Line[T]) Has(key Lane) bool { return l.find(key) != nil }

// Empty reports whether no call waits.
func (l *Line[T]) Empty() bool { return len(l.lanes) == 0 }

// Len returns the number of calls in a state.
func (l *Line[T]) Len(s State) (n int) {
	for _, lane := range l.lanes {
		if lane.State == s {
			n += len(lane.calls)
		}
	}
	return n
}

// First returns the first call of the lanes that which selects, or nil, and the totals of these
// lanes. which gets the first call of each lane.
func (l *Line[T]) First(which func(Lane, T) bool) (first *Call[T], calls, bytes int) {
	for _, lane := range l.lanes {
		head := lane.calls[0]
		if !which(lane.Lane, head.Value) {
			continue
		}
		calls, bytes = calls+len(lane.calls), bytes+lane.bytes
		if first == nil || head.Order < first.Order {
			first = head
		}
	}
	return first, calls, bytes
}

// All returns the values of all calls, in no order.
func (l *Line[T]) All() (all []T) {
	for _, lane := range l.lanes {
		for _, c := range lane.calls {
			all = append(all, c.Value)
		}
	}
	return all
}

// Reset moves all calls to ForCallee, so that their callees are chosen again.
func (l *Line[T]) Reset(now time.Time) {
	for _, lane := range slices.Clone(l.lanes) {
		for lane.State != ForCallee && len(lane.calls) > 0 {
			l.Put(lane.calls[0], Lane{Class: lane.Class}, now)
		}
	}
}

// lane is a heap of calls by Order. A line has no empty lanes.
type lane[T any] struct {
	Lane
	calls []*Call[T]
	bytes int
}

func (l *lane[T]) Len() int           { return len(l.calls) }
func (l *lane[T]) Less(i, j int) bool { return l.calls[i].Order < l.calls[j].Order }

func (l *lane[T]) Swap(i, j int) {
	l.calls[i], l.calls[j] = l.calls[j], l.calls[i]
	l.calls[i].index, l.calls[j].index = i, j
}

func (l *lane[T]) Push(v any) {
	c := v.(*Call[T])
	c.index, l.calls = len(l.calls), append(l.calls, c)
}

func (l *lane[T]) Pop() any {
	last := len(l.calls) - 1
	c := l.calls[last]
	l.calls[last], l.calls = nil, l.calls[:last]
	return c
}
