package conditions

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Merge changes lastTransitionTime only if the status changes, and always sets the current observedGeneration.
func TestMerge(t *testing.T) {
	then, now := time.Unix(1000, 0), time.Unix(2000, 500)
	first := Merge(nil, 1, then, Typed{"A", True("Fine", "")}, Typed{"B", False("Bad", "do this")})
	second := Merge(first, 2, now, Typed{"A", True("Finer", "indeed")}, Typed{"B", True("Good", "")}, Typed{"C", Unknown("New", "")})
	if len(second) != 3 {
		t.Fatalf("Merge returned %d conditions, want 3", len(second))
	}
	a, b, c := second[0], second[1], second[2]
	if !a.LastTransitionTime.Time.Equal(then) || a.Reason != "Finer" || a.ObservedGeneration != 2 {
		t.Errorf("condition A = %+v, want the old transition time, the reason Finer and generation 2", a)
	}
	if !b.LastTransitionTime.Time.Equal(now.Truncate(time.Second)) || b.Status != metav1.ConditionTrue {
		t.Errorf("condition B = %+v, want True with a new transition time", b)
	}
	if c.Type != "C" || c.Status != metav1.ConditionUnknown {
		t.Errorf("third condition = %+v, want type C and status Unknown", c)
	}
	// Times are truncated to seconds, as the API server stores them, so merging the same state again changes nothing.
	if again := Merge(second, 2, now.Add(time.Hour), Typed{"C", Unknown("New", "")}); again[0] != c {
		t.Errorf("condition after merging again = %+v, want %+v", again[0], c)
	}
}

func TestFirstNot(t *testing.T) {
	all := True("All", "")
	if got := FirstNot(all, True("A", ""), True("B", "")); got != all {
		t.Errorf("FirstNot = %+v, want %+v", got, all)
	}
	if got := FirstNot(all, True("A", ""), Unknown("B", "b"), False("C", "c")); got.Reason != "B" {
		t.Errorf("FirstNot = %+v, want the reason B", got)
	}
}
