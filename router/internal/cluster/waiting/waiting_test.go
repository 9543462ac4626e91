package waiting

import (
	"slices"
	"testing"
	"time"
)

var start = time.Unix(1000, 0)

func wantCredits(t *testing.T, got []Grant[string], want ...Grant[string]) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("got credits %v, want %v", got, want)
	}
}

func TestArbiterReservesRoomForTheOldestCall(t *testing.T) {
	var g Arbiter[string]
	g.SetRequest("young", CreditRequest{Calls: 5, Reason: Limit}, start)
	g.SetRequest("old", CreditRequest{Calls: 5, Reason: Limit, Waited: time.Second}, start)
	wantCredits(t, g.Grant(0, Limit, start))
	wantCredits(t, g.Grant(1, 0, start), Grant[string]{"old", Credit{Calls: 1}})
	g.SetRequest("old", CreditRequest{Calls: 5, Reason: Limit}, start) // the router repeats its request before the credit reaches it
	wantCredits(t, g.Grant(1, 0, start))
	got := []Reason{g.Admit("other", false, 1), g.Admit("old", false, 1), g.Admit("old", true, 1), g.Admit("old", true, 0)}
	if want := []Reason{Limit, Limit, 0, Limit}; !slices.Equal(got, want) {
		t.Errorf("Admit returned %v, want %v", got, want)
	}
	g.SetRequest("old", CreditRequest{ReleasesCredit: true}, start)
	wantCredits(t, g.Grant(0, Paused, start), Grant[string]{"young", Credit{Reason: Paused}})
	wantCredits(t, g.Grant(0, Paused, start))
}

// The router with the oldest call keeps its turn if its call ends at the callee before the router's next credit request arrives.
func TestArbiterKeepsTheTurnUntilACreditIsSettled(t *testing.T) {
	var g Arbiter[string]
	g.SetRequest("young", CreditRequest{Calls: 5, Reason: Limit}, start)
	g.SetRequest("old", CreditRequest{Calls: 2, Reason: Limit, Waited: time.Second}, start)
	wantCredits(t, g.Grant(1, 0, start), Grant[string]{"old", Credit{Calls: 1}})
	g.Admit("old", true, 1)
	wantCredits(t, g.Grant(1, 0, start))

	g.SetRequest("old", CreditRequest{Calls: 1, Reason: Limit, Waited: time.Second, ReleasesCredit: true}, start)
	wantCredits(t, g.Grant(1, 0, start), Grant[string]{"old", Credit{Calls: 1}})
	g.Admit("old", true, 1) // router "old" has no more calls, so the next credit goes to "young"
	wantCredits(t, g.Grant(1, 0, start), Grant[string]{"young", Credit{Calls: 1}})
}

func TestArbiterTakesBackACreditThatWasLost(t *testing.T) {
	var g Arbiter[string]
	for _, from := range []string{"silent", "lost", "next"} {
		g.SetRequest(from, CreditRequest{Calls: 1, Bytes: CreditBytes, Reason: Busy}, start)
	}
	wantCredits(t, g.Grant(Unlimited, 0, start), Grant[string]{"silent", Credit{Calls: 2 + extraCreditCalls}})
	later := start.Add(creditTTL + 1)
	g.Expire(later, func(r string) bool { return r == "lost" })
	wantCredits(t, g.Grant(1, 0, later), Grant[string]{"next", Credit{Calls: 1}})
}

func TestOrderGuardPassesCallsThatWereSentBeforeTheRefusedOne(t *testing.T) {
	var guard OrderGuard
	way := OrderKey{Origin: 1, Callee: 3}
	guard.StartRefusing(way, 2, 10, Busy, start)
	guard.AcceptAfter(1, 2, 20)
	guard.StartRefusing(way, 2, 30, Busy, start)
	guard.StartRefusing(way, 2, 15, Busy, start) // a late call of the first range
	for call, want := range map[uint64]Reason{9: 0, 10: Busy, 20: Busy, 21: 0, 29: 0, 30: Busy, 99: Busy} {
		if got := guard.Check(way, call); got != want {
			t.Errorf("Check of call %d = %v, want %v", call, got, want)
		}
	}
}

func TestBarReturnsCallsUpToTheRecall(t *testing.T) {
	var b OrderGuard
	way := OrderKey{Origin: 1, Procedure: 2, Callee: 3}
	b.StartRefusing(way, 2, 10, Busy, start)
	b.AcceptAfter(9, 2, 11) // concerns another router, so it must have no effect
	b.AcceptAfter(1, 2, 20)
	b.StartRefusing(way, 2, 15, Busy, start) // a call that was overtaken by the probe must not extend the refusal
	if b.Check(way, 20) != Busy || b.Check(way, 21) != 0 || b.Check(OrderKey{Origin: 9, Procedure: 2, Callee: 3}, 12) != 0 {
		t.Errorf("rules after AcceptAfter = %v, want only calls up to 20 of origin 1 refused", b.rules)
	}
	if b.StartRefusing(way, 2, 21, Limit, start); b.Check(way, 99) != Limit {
		t.Errorf("rules after another refusal = %v, want later calls refused with Limit", b.rules)
	}
	if b.Expire(start.Add(RefusalTTL)) || b.Check(way, 99) != 0 {
		t.Error("calls are still refused after RefusalTTL")
	}
}
