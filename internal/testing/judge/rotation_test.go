package judge

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
)

// historyBuilder builds a history of sequential operations, each of which takes one unit of time.
type historyBuilder struct {
	now int64
	ops []history.Op
}

func (t *historyBuilder) add(op history.Op) *history.Op {
	op.Procedure, op.Start, op.End = "p", t.now+1, t.now+2
	t.now += 2
	t.ops = append(t.ops, op)
	return &t.ops[len(t.ops)-1]
}

func (t *historyBuilder) registers(ids ...int64) {
	for _, id := range ids {
		t.add(history.Op{Kind: history.Register, Policy: "roundrobin", Callee: id, Replica: replicaOf(id)})
	}
}

func (t *historyBuilder) ends(ids ...int64) {
	for _, id := range ids {
		t.add(history.Op{Kind: history.Unregister, Callee: id, Replica: replicaOf(id)})
	}
}

// calls adds one call for each id, answered by that registration. The id 0 adds a failed call.
func (t *historyBuilder) calls(ids ...int64) {
	for _, id := range ids {
		op := history.Op{Kind: history.Call, Callee: id}
		if id == 0 {
			op.Error = "wamp.error.canceled"
		}
		t.add(op)
	}
}

func replicaOf(id int64) string { return string(rune('a' + id%3)) }

func TestRotationFinds(t *testing.T) {
	tests := []struct {
		name     string
		build    func(*historyBuilder)
		passed   int64
		repeated int64
		excused  int64
	}{
		{name: "no fault in a correct rotation", build: func(h *historyBuilder) {
			h.registers(1, 2, 3)
			h.calls(1, 2, 3, 1, 2, 3, 1)
		}},
		{name: "no fault if the rotation starts in the middle", build: func(h *historyBuilder) {
			h.registers(1, 2, 3)
			h.calls(2, 3, 1, 2, 3)
		}},
		{name: "no fault if callees register and leave", build: func(h *historyBuilder) {
			h.registers(1, 2, 3)
			h.calls(1, 2)
			h.registers(4)
			h.calls(3, 4, 1)
			h.ends(2)
			h.calls(3)
			h.ends(3, 4)
			h.calls(1, 1)
			h.registers(5)
			h.calls(5, 1, 5)
		}},
		{name: "a callee that is passed over", passed: 1, build: func(h *historyBuilder) {
			h.registers(1, 2, 3)
			h.calls(1, 2, 3, 1, 3, 1, 2, 3)
		}},
		{name: "a callee that is never called", passed: 2, build: func(h *historyBuilder) {
			h.registers(1, 2, 3)
			h.calls(1, 3, 1, 3, 1)
		}},
		{name: "a callee that is repeated", passed: 1, repeated: 1, build: func(h *historyBuilder) {
			h.registers(1, 2)
			h.calls(1, 2, 2, 1, 2)
		}},
		{name: "callees that change places", passed: 3, build: func(h *historyBuilder) {
			h.registers(1, 2, 3)
			h.calls(1, 2, 3)
			// Callees 1, 3 and 2 are each skipped once. The last two calls are in order again.
			h.calls(2, 1, 3, 1)
		}},
		{name: "a new callee that is not placed last", passed: 4, build: func(h *historyBuilder) {
			h.registers(1, 2)
			h.calls(1, 2)
			h.registers(3)
			h.calls(1, 3, 2, 1) // each of these calls skips one callee
		}},
		{name: "a rotation that starts anew when the list changes", passed: 3, build: func(h *historyBuilder) {
			h.registers(1, 2, 3)
			h.calls(1, 2, 3, 1)
			h.registers(4)
			h.calls(1, 2, 3, 4, 1) // the rotation restarts at callee 1, although callee 2 was next
		}, repeated: 1},
		{name: "no fault if a failed call explains a missing turn", excused: 1, build: func(h *historyBuilder) {
			h.registers(1, 2, 3)
			h.calls(1, 2, 3, 1, 0, 3, 1, 2, 3)
		}},
		{name: "no fault if a failed call used no turn", build: func(h *historyBuilder) {
			h.registers(1, 2, 3)
			h.calls(1, 2, 3, 0, 1, 0, 2, 3)
		}},
		{name: "two missing turns for one failed call", passed: 1, excused: 1, build: func(h *historyBuilder) {
			h.registers(1, 2, 3)
			h.calls(1, 2, 3, 1, 0, 1, 2, 3)
		}},
		{name: "no fault if the skipped callee was leaving", build: func(h *historyBuilder) {
			h.registers(1, 2, 3)
			h.calls(1, 2, 3)
			h.add(history.Op{Kind: history.Unregister, Callee: 2}).End = 1000
			h.calls(1, 3, 1, 3, 1)
		}},
		{name: "a callee that was passed over before it left", passed: 1, build: func(h *historyBuilder) {
			h.registers(1, 2, 3)
			h.calls(1, 2, 3, 1, 3, 1)
			h.ends(2)
			h.calls(3, 1)
		}},
		{name: "no fault if the skipped callee's session was already lost", build: func(h *historyBuilder) {
			h.registers(1, 2, 3)
			h.calls(1, 2, 3)
			lost := h.now
			h.calls(1, 3, 1, 3)
			op := h.add(history.Op{Kind: history.Unregister, Callee: 2})
			op.Start, op.End = lost, history.Never
		}},
		{name: "no fault if the skipped callee's replica was unreachable", excused: 2, build: func(h *historyBuilder) {
			h.registers(1, 2, 3)
			h.calls(1, 2, 3)
			from := h.now
			h.calls(1, 3, 1, 3)
			h.ops = append(h.ops, history.Op{Kind: history.Trouble, Replica: replicaOf(2), Start: from, End: h.now})
			h.calls(1, 2, 3)
		}},
		{name: "a callee that is skipped while another replica is unreachable", passed: 1, build: func(h *historyBuilder) {
			h.registers(1, 2, 3)
			h.calls(1, 2, 3, 1, 3)
			h.ops = append(h.ops, history.Op{Kind: history.Trouble, Replica: replicaOf(3), Start: 0, End: h.now})
			h.calls(1, 2, 3)
		}},
		{name: "no fault before REGISTERED was read", build: func(h *historyBuilder) {
			h.registers(1, 2)
			h.calls(1, 2)
			h.add(history.Op{Kind: history.Register, Callee: 3}).End = h.now + 13
			// Callee 3 is called once and then skipped, both before its REGISTERED is read.
			h.calls(1, 2, 3, 1, 2, 1, 2, 3, 1)
		}},
		{name: "no fault if the order of registration is unknown", build: func(h *historyBuilder) {
			h.registers(1, 2, 3)
			for i := range h.ops {
				h.ops[i].Start, h.ops[i].End = 1, h.now
			}
			h.calls(3, 1, 2, 3, 1, 2)
		}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var h historyBuilder
			test.build(&h)
			got := RotationOf(h.ops)
			if got.PassedOver != test.passed || got.Repeated != test.repeated || got.Excused != test.excused {
				t.Errorf("passed over %d, repeated %d, excused %d; want %d, %d, %d\n%v", got.PassedOver, got.Repeated, got.Excused, test.passed, test.repeated, test.excused, got.First)
			}
		})
	}
}

func TestFaultSaysWhatHappened(t *testing.T) {
	var h historyBuilder
	h.registers(1, 2, 3)
	h.calls(1, 2, 3, 1, 3, 2)
	got := RotationOf(h.ops).First
	if len(got) == 0 || !strings.Contains(got[0].String(), "call 5, answered at 0.000000 s by registration 3: registration 2 was passed over") {
		t.Errorf("faults = %v, want first that call 5 passed over registration 2", got)
	}
}

// rotation is a correct round-robin dealer. A test makes it skip a callee by discarding a turn.
type rotation struct {
	callees []int64
	next    int
}

func (r *rotation) turn() int64 {
	if r.next >= len(r.callees) {
		r.next = 0
	}
	r.next++
	return r.callees[r.next-1]
}

func (r *rotation) leave(i int) int64 {
	id := r.callees[i]
	r.callees = slices.Delete(r.callees, i, i+1)
	if i < r.next {
		r.next--
	}
	return id
}

// In random runs, the judge reports no fault for a correct dealer, and exactly one for a dealer that skips one callee.
func TestRotationOfRandomRuns(t *testing.T) {
	for seed := range uint64(400) {
		random := rand.New(rand.NewPCG(seed, 1))
		var r rotation
		var h historyBuilder
		var id int64
		errs, failed := 0, seed%4 == 1
		wrongAt := -1
		if seed%2 == 1 && !failed {
			wrongAt = 500 + random.IntN(500)
		}
		for i := range 2000 {
			switch n := random.IntN(100); {
			case len(r.callees) < 3 || n < 2 && len(r.callees) < 12:
				id++
				h.registers(id)
				r.callees = append(r.callees, id)
			case n < 4:
				h.ends(r.leave(random.IntN(len(r.callees))))
			case n < 8 && failed:
				if random.IntN(2) == 0 {
					r.turn()
				}
				h.calls(0)
			default:
				if i >= wrongAt && wrongAt > 0 && errs == 0 {
					r.turn() // skip one callee
					errs++
				}
				h.calls(r.turn())
			}
		}
		for range 3 * len(r.callees) {
			h.calls(r.turn())
		}
		if got := RotationOf(h.ops); got.PassedOver != int64(errs) {
			t.Fatalf("seed %d: want PassedOver = %d, got %+v", seed, errs, got)
		}
	}
}

func TestLongRotation(t *testing.T) { judgeRotation(t, 2_000_000) }

// BenchmarkRotation measures the cost of judging a call. The judge must keep up with a run of ten million calls.
func BenchmarkRotation(b *testing.B) { judgeRotation(b, int64(b.N)) }

func judgeRotation(t testing.TB, calls int64) {
	const callees = 1000
	var r Rotation
	for id := range int64(callees) {
		r.Add(history.Op{Kind: history.Register, Callee: id + 1, Start: 2 * id, End: 2*id + 1})
	}
	for i := range calls {
		at := 10*callees + 2*i
		r.Add(history.Op{Kind: history.Call, Callee: i%callees + 1, Start: at, End: at + 1})
	}
	r.Finish()
	if f := r.Faults(); f.PassedOver != 0 || f.Answered != calls {
		t.Errorf("Faults = %+v, want no skips and %d answered calls", f, calls)
	}
}

func TestTroublesThatOverlappedExcuseNothingAfterTheirEnd(t *testing.T) {
	h := &historyBuilder{}
	h.registers(1, 2, 3)
	h.calls(1, 2, 3)
	for _, end := range []int64{history.Never, h.now} {
		for _, start := range []int64{1, 2} {
			h.ops = append(h.ops, history.Op{Kind: history.Trouble, Replica: replicaOf(2), Start: start, End: end})
		}
	}
	h.calls(1, 2, 3, 1, 3, 1, 2, 3)
	var r Rotation
	for _, op := range h.ops {
		r.Add(op)
	}
	r.Finish()
	if faults := r.Faults(); faults.PassedOver != 1 {
		t.Errorf("got %+v, want one callee that was passed over", faults)
	}
}
