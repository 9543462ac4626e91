package judge

import (
	"cmp"
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
)

// credits holds, in ascending order, the numbers of the failed calls that have not yet excused a skipped callee.
type credits struct{ calls []int64 }

// maxCredits bounds the number of credits. When it is reached, the older half is dropped, and excuses no skipped callee.
const maxCredits = 1 << 16

func (c *credits) add(call int64) {
	if len(c.calls) == maxCredits {
		c.calls = slices.Delete(c.calls, 0, maxCredits/2)
	}
	c.calls = append(c.calls, call)
}

// use consumes the earliest failed call between the calls from and to, and reports whether there was one. If it is called in ascending
// order of to, this greedy choice excuses the largest possible number of skips.
func (c *credits) use(from, to int64) bool {
	i, _ := slices.BinarySearch(c.calls, from+1)
	if i == len(c.calls) || c.calls[i] >= to {
		return false
	}
	c.calls = slices.Delete(c.calls, i, i+1)
	return true
}

// byEnd sorts operations by their end, the order in which a judge gets them during a run. An unanswered Unregister is sorted by its
// start, and all Trouble operations come first.
func byEnd(ops []history.Op) []history.Op {
	at := func(op *history.Op) int64 {
		switch {
		case op.Kind == history.Trouble:
			return -1
		case op.Kind == history.Unregister && op.End == history.Never:
			return op.Start
		default:
			return op.End
		}
	}
	sorted := slices.Clone(ops)
	slices.SortStableFunc(sorted, func(a, b history.Op) int { return cmp.Compare(at(&a), at(&b)) })
	return sorted
}
