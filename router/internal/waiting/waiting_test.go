package waiting

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

var start = time.Unix(1000, 0)

func TestLineKeepsOrderThroughMovesAndRemovals(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var l Line[int]
	calls := make([]*Call[int], 500)
	for _, i := range random.Perm(len(calls)) {
		calls[i] = &Call[int]{Value: i, Order: uint64(i), Size: 3}
		l.Put(calls[i], Lane{State: ForRoom, Callee: random.Uint64N(4), Class: "ab"[i%2:]}, start)
	}
	calls = slices.DeleteFunc(calls, func(c *Call[int]) bool {
		if random.IntN(3) == 0 {
			l.Remove(c, start)
		}
		return !c.Waits()
	})
	l.Reset(start)
	for i, want := range calls {
		first, n, bytes := l.First(func(lane Lane, _ int) bool { return lane.State == ForCallee })
		if first != want || n != len(calls)-i || bytes != 3*n {
			t.Fatalf("got call %d of %d with %d bytes, want %d of %d", first.Value, n, bytes, want.Value, len(calls)-i)
		}
		l.Remove(first, start)
	}
	if !l.Empty() {
		t.Errorf("%v are left", l.All())
	}
}

func TestAbsentCountsOnlyTheWaitForACallee(t *testing.T) {
	var l Line[int]
	var c Call[int]
	l.Put(&c, Lane{}, start)
	l.Put(&c, Lane{State: ForRoom}, start.Add(time.Second))
	l.Reset(start.Add(time.Hour))
	if got := c.Absent(start.Add(time.Hour + time.Second)); got != 2*time.Second {
		t.Errorf("got %v, want 2s", got)
	}
}

func wantCredits(t *testing.T, got []Credit[string], want ...Credit[string]) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("got credits %v, want %v", got, want)
	}
}

func TestGateReservesRoomForTheOldestCall(t *testing.T) {
	var g Gate[string]
	g.Ask("young", Ticket{Calls: 5, Reason: Limit}, start)
	g.Ask("old", Ticket{Calls: 5, Reason: Limit, Waited: time.Second}, start)
	wantCredits(t, g.Grant(0, Limit, start))
	wantCredits(t, g.Grant(1, 0, start), Credit[string]{To: "old", Calls: 1})
	g.Ask("old", Ticket{Calls: 5, Reason: Limit}, start) // a renewal crosses the credit
	wantCredits(t, g.Grant(1, 0, start))
	got := []Reason{g.Admit("other", false, 1), g.Admit("old", false, 1), g.Admit("old", true, 1), g.Admit("old", true, 0)}
	if want := []Reason{Limit, Limit, 0, Limit}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	g.Ask("old", Ticket{Settles: true}, start)
	wantCredits(t, g.Grant(0, Paused, start), Credit[string]{To: "young", Reason: Paused})
	wantCredits(t, g.Grant(0, Paused, start))
}

func TestGateTakesBackACreditThatWasLost(t *testing.T) {
	var g Gate[string]
	for _, from := range []string{"silent", "lost", "next"} {
		g.Ask(from, Ticket{Calls: 1, Bytes: CreditBytes, Reason: Busy}, start)
	}
	wantCredits(t, g.Grant(Unlimited, 0, start), Credit[string]{To: "silent", Calls: 2 + spareCalls})
	later := start.Add(creditLife + 1)
	g.Expire(later, func(r string) bool { return r == "lost" })
	wantCredits(t, g.Grant(1, 0, later), Credit[string]{To: "next", Calls: 1})
}

func TestBarReturnsCallsUpToTheRecall(t *testing.T) {
	var b Bars
	way := Way{Origin: 1, Procedure: 2, Callee: 3}
	b.Raise(way, 2, 10, Busy, start)
	b.Recall(9, 2, 11) // of another origin
	b.Recall(1, 2, 20)
	b.Raise(way, 2, 15, Busy, start) // it took a longer path than the recall
	if b.Check(way, 20) != Busy || b.Check(way, 21) != 0 || b.Check(Way{Origin: 9, Procedure: 2, Callee: 3}, 12) != 0 {
		t.Errorf("after the recall: %v", b.bars)
	}
	if b.Raise(way, 2, 21, Limit, start); b.Check(way, 99) != Limit {
		t.Errorf("after another refusal: %v", b.bars)
	}
	if b.Expire(start.Add(BarLife)) || b.Check(way, 99) != 0 {
		t.Error("a bar without a recall stays")
	}
}
