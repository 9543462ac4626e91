package departure

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// sent and received are the same moment on the clocks of the sending and the receiving router, which differ.
var (
	sent     = time.Unix(1000, 0)
	received = time.Unix(5000, 0)
)

func transfer(t *testing.T, calls []CallAge) Ages {
	t.Helper()
	list, err := DecodeAges(EncodeAges(calls, sent), received)
	if err != nil {
		t.Fatal(err)
	}
	return list
}

func TestSuccessorGetsOnlyThePositionsOfItsPredecessor(t *testing.T) {
	for _, test := range []struct {
		name string
		// Each letter of uris is the URI of one call. want lists the age, in seconds, that each call should inherit.
		uris  string
		after time.Duration
		want  []int
	}{
		{"all calls, and one more", "aabaa", 0, []int{9, 9, 5, 2, 0}},
		{"the first calls were canceled", "baa", 0, []int{5, 2, 0}},
		{"the calls arrive in another order", "aaab", 0, []int{9, 9, 2, 0}},
		{"new calls of another procedure come between", "cacabac", 0, []int{0, 9, 0, 9, 5, 2, 0}},
		{"the list has expired", "a", listTTL + 1, []int{0}},
	} {
		ago := func(seconds time.Duration) time.Time { return sent.Add(-seconds * time.Second) }
		list := transfer(t, []CallAge{{"b", ago(5)}, {"a", ago(2)}, {"a", ago(9)}, {"a", ago(9)}})
		got := make([]int, len(test.uris))
		for i, uri := range test.uris {
			if since := list.Take(string(uri), received.Add(test.after)); !since.IsZero() {
				got[i] = int(received.Sub(since).Seconds())
			}
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got the ages %v, want %v", test.name, got, test.want)
		}
	}
}

func TestListEndsWithItsLastCallOrItsLife(t *testing.T) {
	used := transfer(t, []CallAge{{"a", sent}})
	used.Take("a", received)
	unused := transfer(t, []CallAge{{"a", sent}})
	unused.Take("b", received.Add(listTTL+1))
	if !used.Empty() || !unused.Empty() {
		t.Errorf("Empty() = %t for the used list and %t for the expired list, want true for both", used.Empty(), unused.Empty())
	}
}

func TestLargeBacklogKeepsItsAges(t *testing.T) {
	var calls []CallAge
	for age := time.Minute; age > 0; age -= time.Millisecond {
		calls = append(calls, CallAge{"a", sent.Add(-age)})
	}
	list := transfer(t, calls)
	for _, c := range calls {
		want := sent.Sub(c.Since)
		if got := received.Sub(list.Take("a", received)); got > want || got < want*99/100 {
			t.Fatalf("a call of the age %v inherits %v, want at most 1%% less", want, got)
		}
	}
}

func TestListIsBounded(t *testing.T) {
	var calls []CallAge
	for n := range 2 * maxEntries {
		calls = append(calls, CallAge{fmt.Sprint(n), sent})
	}
	if got := len(transfer(t, calls).entries); got != maxEntries {
		t.Errorf("the list has %d runs, want %d", got, maxEntries)
	}
}
