package judge

import (
	"cmp"
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
)

// moment is the start or the end of an operation.
type moment struct {
	at     int64
	begins bool
	op     *history.Op
}

// moments returns the starts and ends of operations in chronological order. An unanswered operation has no end.
func moments(ops []history.Op) []moment {
	var all []moment
	for i := range ops {
		op := &ops[i]
		all = append(all, moment{op.Start, true, op})
		if op.End != history.Never {
			all = append(all, moment{op.End, false, op})
		}
	}
	slices.SortStableFunc(all, func(a, b moment) int { return cmp.Compare(a.at, b.at) })
	return all
}
