package judge

import (
	"fmt"
	"time"
)

// Activation is a callee that gets the calls of an exclusive procedure or service, and its term.
type Activation[Callee comparable] struct {
	Callee Callee
	Term   uint64
}

// Terms checks the activations of exclusive procedures and services. The zero value has seen none.
type Terms[Callee comparable] struct {
	// Count is the number of terms so far.
	Count  int
	latest map[string]Activation[Callee]
}

// Observe checks the callees that get calls of a procedure or service at one moment. There must be at most one, and it
// must be in the latest term or in a larger one. Moments must be reported in their order.
func (t *Terms[Callee]) Observe(name string, active ...Activation[Callee]) error {
	if len(active) == 0 {
		return nil
	}
	now := active[0]
	for _, other := range active[1:] {
		if other != now {
			return brokenTerm("exclusive", "%v in term %d and %v in term %d both get calls of %s", now.Callee, now.Term, other.Callee, other.Term, name)
		}
	}
	latest := t.latest[name]
	if now.Term > latest.Term {
		if t.latest == nil {
			t.latest = map[string]Activation[Callee]{}
		}
		t.latest[name] = now
		t.Count++
		return nil
	}
	if now != latest || now.Term == 0 {
		return brokenTerm("term", "%v has term %d of %s after %v had term %d", now.Callee, now.Term, name, latest.Callee, latest.Term)
	}
	return nil
}

// CheckLease checks that no callee is active while the lease of another one lasts. left is what remains of that lease.
func CheckLease[Callee comparable](active, holder Callee, left time.Duration) error {
	if active != holder && left > 0 {
		return brokenTerm("lease", "%v is active while %v has the lease for another %v", active, holder, left)
	}
	return nil
}

func brokenTerm(rule, format string, args ...any) error {
	return Violation{Promise: "P8", Rule: rule, Text: fmt.Sprintf(format, args...)}
}
