package autobahn

import (
	"slices"
	"testing"
)

func TestOverlaps(t *testing.T) {
	calls := []Call{{Callee: 1, End: 9}, {Callee: 1, Start: 1, End: 2}, {Callee: 2, Start: 5, End: 6}, {Callee: 2, Start: 9, End: 10}}
	if got := Overlaps(calls); !slices.Equal(got, calls[2:3]) {
		t.Errorf("overlaps are %v, want the third call", got)
	}
}

func TestTerms(t *testing.T) {
	calls := []Call{
		{Callee: 1, Term: 5}, {Callee: 1, Term: 5}, {Callee: 2, Term: 7}, {Callee: 1, URI: "other", Term: 1},
		{Callee: 1, Term: 5}, {Callee: 1, Term: 7}, {Callee: 2},
	}
	if terms, wrong := Terms(calls); terms != 3 || !slices.Equal(wrong, calls[4:]) {
		t.Errorf("Terms = %d, %v; want 3 and the last three calls", terms, wrong)
	}
}
