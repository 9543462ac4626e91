package judge

import (
	"container/list"
	"fmt"
	"math"
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
)

// Rotation checks the guarantee P2 for one roundrobin procedure with one caller that makes one call at a time: each call goes to the callee
// that registered next after the callee of the previous call.
//
// Pass the operations to Add in the order in which they ended, and read the result with Faults. Rotation keeps a few numbers for each
// registered callee, and none for callees that have left. While the list is stable, the cost of a call does not depend on the number
// of callees.
//
// A callee is "certainly there" for a call if its REGISTERED was read before the call was sent, and the end of its registration began
// after the answer was read. Such a callee is passed over if another callee has two turns and it has none between them. It is also
// passed over if it is known to have registered after the callee of one call and before that of the next (one REGISTERED was read
// before the other REGISTER was sent). A call is repeated if it goes to the callee of the previous call although another callee is
// certainly there. That other callee also counts as passed over.
//
// Some skips are excused. A failed or unanswered call may have used a turn, so each such call excuses one skip of a callee whose last
// turn was before that call. A callee may also be skipped if its replica had a fault (history.Trouble) between the two turns. If a
// session is lost, its client reports an Unregister that starts at the last moment at which the registration was known to exist. Skips
// before that moment count.
//
// A skip counts as a fault only when the callee proves to have been registered: it answers another call, its Unregister starts later,
// or Finish is called. Until then, its session might turn out to have ended.
//
// The zero value is ready for use. Rotation is not safe for concurrent use.
type Rotation struct {
	callees map[int64]*callee
	// order holds each *callee that is known to be registered, sorted by descending mark.
	order list.List
	// arrived is a linked list of the newly registered callees that are not yet in order.
	arrived *callee
	outages map[string][]span
	changes int     // number of changes of the callee list
	calls   int64   // number of ended calls
	last    *callee // the callee of the last call; nil if that call failed
	errors  credits
	// suspected holds the skips that have not been counted yet. They are counted in the order of calls, so that failed calls excuse as many
	// as possible.
	suspected []*suspectedSkip
	// repeated is the number of the last call that is suspected of skipping a callee by repeating the previous one.
	repeated int64
	faults   Faults
}

// Faults is the result of a Rotation check.
type Faults struct {
	// Calls is how many calls ended, Answered how many of them with a result.
	Calls, Answered int64
	// PassedOver counts the skips of callees. Repeated counts the calls with a skip that went to the callee of the previous call.
	PassedOver, Repeated int64
	// Excused counts the skips that are explained by a failed call or by a fault of the callee's replica.
	Excused int64
	// First holds the details of the first maxFirst faults.
	First []Fault
}

// Fault is a callee that was passed over.
type Fault struct {
	Callee int64 // the callee that was passed over
	For    int64 // the callee that answered instead
	Call   int64 // number of the call, from 1
	At     int64 // the time at which the call's answer was read
}

func (f Fault) String() string {
	return fmt.Sprintf("call %d, answered at %.6f s by registration %d: registration %d was passed over",
		f.Call, float64(f.At)/1e9, f.For, f.Callee)
}

// maxFirst is how many faults are kept in full.
const maxFirst = 20

// maxSuspected bounds the skips that wait for proof that the callee was registered. A lost callee adds one in each round until its
// Unregister is reported.
const maxSuspected = 1 << 16

type span struct{ start, end int64 }

// callee is the state that Rotation keeps for one registration.
type callee struct {
	id      int64
	replica string
	// start and end are the times of the Register operation. They are 0 and history.Never until that operation is added.
	start, end int64
	// certain is the number of the first call during which the callee was known to be registered, or 0.
	certain int64
	// turn is the number of the last call that the callee answered, or 0.
	turn int64
	// turnStart is the start time of the last call that the callee answered.
	turnStart int64
	// mark is the number of the last call up to which the callee cannot have missed a turn. It advances when the callee registers, answers
	// a call, or is suspected of having been skipped.
	mark  int64
	place *list.Element
	next  *callee // the next entry of the list Rotation.arrived
	// follower caches the callee that correctly got the call after this one. It is valid while agreed equals Rotation.changes.
	follower  *callee
	agreed    int
	suspected []*suspectedSkip
}

// suspectedSkip is a skip, which counts as a fault if the callee turns out to have been registered.
type suspectedSkip struct {
	Fault
	callee *callee
	// repeated is true if the call that skipped this callee went to the same callee as the call before.
	// If that call skipped several callees, only the first is marked.
	repeated bool
	// owedSince is the number of the last call up to which the skipped callee had missed no turn.
	owedSince   int64
	windowStart int64
	skipState   skipState
}

type skipState uint8

const (
	open       skipState = iota
	registered           // the callee was registered when it was skipped
	leaving              // the callee may already have been leaving when it was skipped
)

// Add takes the next operation. Register and Unregister count from their answer; a Register that
// was refused or not answered need not be added. A Trouble is added when it begins, with an End of
// history.Never, and again when it is over.
func (r *Rotation) Add(op history.Op) {
	switch op.Kind {
	case history.Register:
		r.register(op)
	case history.Unregister:
		r.unregister(op)
	case history.Call:
		r.call(op)
	case history.Trouble:
		r.addOutage(op)
	}
}

func (r *Rotation) known(id int64) *callee {
	c := r.callees[id]
	if c == nil {
		if r.callees == nil {
			r.callees = map[int64]*callee{}
		}
		c = &callee{id: id, end: history.Never}
		r.callees[id] = c
	}
	return c
}

func (r *Rotation) register(op history.Op) {
	if op.Error != "" || op.End == history.Never {
		return
	}
	c := r.known(op.Callee)
	c.replica, c.start, c.end = op.Replica, op.Start, op.End
	c.next, r.arrived = r.arrived, c
	r.changes++
}

func (r *Rotation) unregister(op history.Op) {
	c := r.callees[op.Callee]
	if c == nil || op.Error != "" {
		return
	}
	r.prove(c, op.Start)
	if c.place != nil {
		r.order.Remove(c.place)
	}
	if r.last == c {
		r.last = nil
	}
	delete(r.callees, c.id)
	// Mark the callee as gone, because the list r.arrived may still contain it.
	c.certain, c.end, c.follower = 0, history.Never, nil
	r.changes++
}

func (r *Rotation) addOutage(op history.Op) {
	if r.outages == nil {
		r.outages = map[string][]span{}
	}
	spans := r.outages[op.Replica]
	for i := range spans {
		if spans[i].start == op.Start {
			spans[i].end = op.End
			return
		}
	}
	r.outages[op.Replica] = append(spans, span{op.Start, op.End})
}

func (r *Rotation) call(op history.Op) {
	r.faults.Calls++
	r.calls++
	n := r.calls
	r.arrive(n, op.Start)
	if op.Callee == 0 || op.Error != "" || op.End == history.Never {
		r.errors.add(n)
		r.last = nil
		return
	}
	r.faults.Answered++
	c := r.known(op.Callee)
	r.prove(c, op.End)
	if last := r.last; last != nil && (last.follower != c || last.agreed != r.changes) && r.inOrder(last, c, n, op) {
		last.follower, last.agreed = c, r.changes
	}
	if c.turn > 0 {
		for e := r.order.Back(); e != nil; e = r.order.Back() {
			other := e.Value.(*callee)
			if other.mark > c.turn {
				break
			}
			if other == c {
				if e = e.Prev(); e == nil || e.Value.(*callee).mark > c.turn {
					break
				}
				other = e.Value.(*callee)
			}
			r.suspect(other, c, c.turnStart, n, op)
		}
	}
	c.turn, c.turnStart = n, op.Start
	r.mark(c, n)
	r.last = c
}

// arrive adds to r.order the callees whose REGISTERED was read before call n was sent. If it was read during the call, the callee is
// added for the next call.
func (r *Rotation) arrive(n, start int64) {
	var later *callee
	for c := r.arrived; c != nil; {
		next := c.next
		switch {
		case c.end == history.Never: // the callee has already unregistered
		case c.end <= start:
			c.certain = n
			c.place = r.order.PushFront(c)
			c.mark = max(c.mark, n-1)
			r.sink(c)
		default:
			c.next, later = later, c
		}
		c = next
	}
	r.arrived = later
}

// mark records that a callee has missed no uncounted turn up to call n, and moves it to its new place in r.order.
func (r *Rotation) mark(c *callee, n int64) {
	c.mark = n
	if c.place != nil {
		r.order.MoveToFront(c.place)
		r.sink(c)
	}
}

// sink moves a callee from the front of r.order back to its sorted position.
func (r *Rotation) sink(c *callee) {
	for e := c.place.Next(); e != nil && e.Value.(*callee).mark > c.mark; e = c.place.Next() {
		r.order.MoveAfter(c.place, e)
	}
}

// suspect notes that a callee was passed over when another one answered call n.
func (r *Rotation) suspect(c, by *callee, windowStart, n int64, op history.Op) {
	s := &suspectedSkip{
		Callee: c.id, For: by.id, Call: n, At: op.End,
		callee:    c,
		repeated:  by.turn == n-1 && r.repeated != n,
		owedSince: c.mark, windowStart: windowStart,
	}
	if s.repeated {
		r.repeated = n
	}
	c.suspected = append(c.suspected, s)
	r.suspected = append(r.suspected, s)
	if len(r.suspected) > maxSuspected && r.suspected[0].skipState == open {
		r.suspected[0].skipState = registered
		r.judge()
	}
	r.mark(c, n)
}

// inOrder reports whether b may get the call that follows a call to a. It records a suspected skip for each callee between them in the
// rotation.
func (r *Rotation) inOrder(a, b *callee, n int64, op history.Op) bool {
	fine := true
	for _, c := range r.callees {
		if c != b && c.certain != 0 && c.certain <= n && c.mark < n && between(a, c, b) && (c != a || a == b) {
			r.suspect(c, b, a.turnStart, n, op)
			fine = false
		}
	}
	return fine
}

// before reports whether a is known to have registered before b.
func before(a, b *callee) bool { return a.end <= b.start }

// between reports whether c is known to come after a and before b in the cyclic order of registration.
func between(a, c, b *callee) bool {
	switch {
	case a == b:
		return c != a
	case before(a, c) && before(c, b):
		return true
	default:
		return before(b, a) && (before(a, c) || before(c, b))
	}
}

// prove records that a callee was registered until a time. Its suspected skips before that time become faults, unless they are
// excused.
func (r *Rotation) prove(c *callee, until int64) {
	if len(c.suspected) == 0 {
		return
	}
	for _, s := range c.suspected {
		if s.skipState == open {
			s.skipState = registered
			if s.At > until {
				s.skipState = leaving
			}
		}
	}
	c.suspected = nil
	r.judge()
}

// judge counts each suspected skip that has been decided as a fault or as excused, in the order of calls.
func (r *Rotation) judge() {
	for len(r.suspected) > 0 && r.suspected[0].skipState != open {
		s := r.suspected[0]
		r.suspected[0], r.suspected = nil, r.suspected[1:]
		switch {
		case s.skipState == leaving:
		case r.hadOutage(s.callee, s.windowStart, s.At), r.errors.use(s.owedSince, s.Call):
			r.faults.Excused++
		default:
			r.faults.PassedOver++
			if s.repeated {
				r.faults.Repeated++
			}
			if len(r.faults.First) < maxFirst {
				r.faults.First = append(r.faults.First, s.Fault)
			}
		}
	}
}

func (r *Rotation) hadOutage(c *callee, from, to int64) bool {
	spans := r.outages[c.replica]
	for _, span := range slices.Backward(spans) {
		if span.start <= to && from <= span.end {
			return true
		}
	}
	return false
}

// Finish records that all callees without an Unregister were registered until the end.
func (r *Rotation) Finish() {
	for _, c := range r.callees {
		if c.certain != 0 {
			r.prove(c, math.MaxInt64)
		}
	}
}

// Faults returns the result so far.
func (r *Rotation) Faults() Faults { return r.faults }

// RotationOf judges a history that was saved.
func RotationOf(ops []history.Op) Faults {
	var r Rotation
	for _, op := range byEnd(ops) {
		r.Add(op)
	}
	r.Finish()
	return r.Faults()
}
