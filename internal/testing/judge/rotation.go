package judge

import (
	"container/list"
	"fmt"
	"math"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
)

// Rotation checks P2 for one roundrobin procedure with one caller that makes one call at a time: each call goes to the callee that
// registered next after the callee of the previous call.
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
	order   list.List // of *callee that are certainly there, by mark, latest first
	arrived *callee   // REGISTERED was read after the last call ended; linked by next
	trouble map[string][]span
	changes int     // number of changes of the callee list
	calls   int64   // number of ended calls
	last    *callee // the callee of the last call; nil if that call failed
	errors  credits
	// suspected is judged in the order of calls, so that failed calls excuse as many skips as possible.
	suspected []*suspicion
	repeated  int64 // the last call that was suspected to go to the callee of the call before
	faults    Faults
}

// Faults is the result of a Rotation check.
type Faults struct {
	// Calls is how many calls ended, Answered how many of them with a result.
	Calls, Answered int64
	// PassedOver counts the skips of callees. Repeated counts the calls with a skip that went to the callee of the previous call.
	PassedOver, Repeated int64
	// Excused is how often a callee was passed over because a call had failed or its replica was
	// in trouble.
	Excused int64
	// First are the first faults.
	First []Fault
}

// Fault is a callee that was passed over.
type Fault struct {
	Callee int64 // the callee that was passed over
	For    int64 // the callee that answered instead
	Call   int64 // number of the call, from 1
	At     int64 // when its answer was read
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

// callee is a registration.
type callee struct {
	id         int64
	replica    string
	start, end int64 // times of the Register; 0 and history.Never until it is added
	certain    int64 // number of the first call for which it was certainly there; 0: none yet
	turn       int64 // number of the last call that it answered; 0: none
	turnStart  int64 // when that call began
	// mark is the number of the last call up to which the callee is owed no turn: its last turn, the call before the first for which
	// it was certainly there, or the last call for which its skip was excused.
	mark      int64
	place     *list.Element
	next      *callee // in Rotation.arrived
	follower  *callee // the callee that correctly followed this one; valid while agreed equals Rotation.changes
	agreed    int
	suspected []*suspicion
}

// suspicion is a skip, which counts as a fault if the callee turns out to have been registered.
type suspicion struct {
	Fault
	callee      *callee
	repeated    bool  // the first skip of a call that went to the callee of the previous call
	owedSince   int64 // mark of the callee
	windowStart int64
	verdict     verdict
}

type verdict uint8

const (
	open    verdict = iota
	there           // the callee was there
	leaving         // it was not certainly there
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
		r.troubled(op)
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
	c.certain, c.end, c.follower = 0, history.Never, nil // it may still be in arrived
	r.changes++
}

func (r *Rotation) troubled(op history.Op) {
	if r.trouble == nil {
		r.trouble = map[string][]span{}
	}
	spans := r.trouble[op.Replica]
	for i := range spans {
		if spans[i].start == op.Start {
			spans[i].end = op.End
			return
		}
	}
	r.trouble[op.Replica] = append(spans, span{op.Start, op.End})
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
		case c.end == history.Never: // it has left again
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

// mark records that a callee is owed no turn up to call n.
func (r *Rotation) mark(c *callee, n int64) {
	c.mark = n
	if c.place != nil {
		r.order.MoveToFront(c.place)
		r.sink(c)
	}
}

// sink restores the order after a callee was put in front.
func (r *Rotation) sink(c *callee) {
	for e := c.place.Next(); e != nil && e.Value.(*callee).mark > c.mark; e = c.place.Next() {
		r.order.MoveAfter(c.place, e)
	}
}

// suspect notes that a callee was passed over when another one answered call n.
func (r *Rotation) suspect(c, by *callee, windowStart, n int64, op history.Op) {
	s := &suspicion{
		Fault:     Fault{Callee: c.id, For: by.id, Call: n, At: op.End},
		callee:    c,
		repeated:  by.turn == n-1 && r.repeated != n,
		owedSince: c.mark, windowStart: windowStart,
	}
	if s.repeated {
		r.repeated = n
	}
	c.suspected = append(c.suspected, s)
	r.suspected = append(r.suspected, s)
	if len(r.suspected) > maxSuspected && r.suspected[0].verdict == open {
		r.suspected[0].verdict = there
		r.judge()
	}
	r.mark(c, n)
}

// inOrder suspects a skip of each callee that registered between a and b, which answered consecutive calls. It reports whether there
// was none.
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

// between reports whether c is known to come after a and before b on the ring.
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
		if s.verdict == open {
			s.verdict = there
			if s.At > until {
				s.verdict = leaving
			}
		}
	}
	c.suspected = nil
	r.judge()
}

// judge counts the decided suspicions as faults or as excused, in the order of calls.
func (r *Rotation) judge() {
	for len(r.suspected) > 0 && r.suspected[0].verdict != open {
		s := r.suspected[0]
		r.suspected[0], r.suspected = nil, r.suspected[1:]
		switch {
		case s.verdict == leaving:
		case r.inTrouble(s.callee, s.windowStart, s.At), r.errors.use(s.owedSince, s.Call):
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

func (r *Rotation) inTrouble(c *callee, from, to int64) bool {
	spans := r.trouble[c.replica]
	for i := len(spans) - 1; i >= 0; i-- {
		if spans[i].start <= to && from <= spans[i].end {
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
