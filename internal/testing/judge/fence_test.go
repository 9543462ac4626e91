package judge

import (
	"slices"
	"testing"
	"time"
)

func TestFence(t *testing.T) {
	call := func(callee string, term uint64, from, to time.Duration) *Work {
		return &Work{Procedure: "p", Callee: callee, Term: term, Life: Span{From: from, To: to}}
	}
	job := func(callee string, term uint64, from, to time.Duration) *Work {
		w := call(callee, term, from, to)
		w.Job = true
		return w
	}
	always := func(*Work) bool { return true }
	onlyCalls := func(w *Work) bool { return !w.Job }
	for _, c := range []struct {
		name  string
		fence Fence
		work  []*Work
		want  []string
	}{
		{name: "handover", work: []*Work{job("a", 1, 0, 5), call("a", 1, 4, 6), job("b", 2, 6, 9), call("b", 2, 7, 8)}},
		{name: "two jobs overlap", work: []*Work{job("a", 1, 0, 5), job("b", 2, 4, 9)}, want: []string{"two leases"}},
		{name: "new term during a job", fence: Fence{CutOff: always}, work: []*Work{job("a", 1, 0, 5), call("a", 2, 4, 9)}, want: []string{"lease"}},
		{name: "new term during a call", work: []*Work{call("a", 1, 0, 5), call("a", 2, 4, 9)}, want: []string{"open call"}},
		{name: "call of a callee that is cut off", fence: Fence{CutOff: always}, work: []*Work{job("b", 2, 0, 5), call("a", 1, 4, 9)}},
		{name: "call beyond finishWithin", fence: Fence{FinishWithin: 4}, work: []*Work{call("a", 1, 0, 5), call("b", 2, 4, 9)}},
		{name: "smaller term", work: []*Work{call("b", 2, 0, 1), call("a", 1, 4, 9)}, want: []string{"term"}},
		{
			name: "forgotten term", fence: Fence{Forgotten: func(_, _ *Work) bool { return true }},
			work: []*Work{call("b", 2, 0, 1), call("a", 1, 4, 9)},
		},
		{name: "shared term", fence: Fence{CutOff: always}, work: []*Work{call("a", 1, 0, 1), call("b", 1, 4, 9)}, want: []string{"shared term"}},
		{name: "no term", work: []*Work{call("a", 0, 0, 1)}, want: []string{"no term"}},
		{name: "the lease holder is called after the declaration was deleted", fence: Fence{Undeclared: onlyCalls}, work: []*Work{job("a", 1, 0, 5), call("a", 0, 4, 9)}},
		{
			name: "a standby is called after the declaration was deleted", fence: Fence{Undeclared: onlyCalls},
			work: []*Work{job("a", 1, 0, 5), call("b", 0, 4, 9)}, want: []string{"lease"},
		},
		{name: "new term during a call without a declaration", fence: Fence{Undeclared: always}, work: []*Work{call("a", 1, 0, 5), call("b", 2, 4, 9)}},
		{
			name: "first term of a new declaration during a call", fence: Fence{Undeclared: func(w *Work) bool { return w.Term == 1 }},
			work: []*Work{call("a", 1, 0, 5), call("b", 2, 4, 9)}, want: []string{"open call"},
		},
		{name: "work of different procedures overlaps", work: []*Work{job("a", 2, 0, 5), {Procedure: "q", Callee: "b", Term: 1, Life: Since(1)}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			var broken []string
			c.fence.Report = func(v Violation) { broken = append(broken, v.Rule) }
			for _, w := range c.work {
				c.fence.Begin(w)
			}
			if !slices.Equal(broken, c.want) {
				t.Errorf("the broken rules are %q, want %q", broken, c.want)
			}
		})
	}
}
