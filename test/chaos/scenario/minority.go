package scenario

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
)

// withoutMinority removes the operations that a minority may answer on its own. A minority keeps routing calls to the callees that it
// can reach, but refuses registrations and cluster-wide rotations. So the calls that were answered while their replica was in trouble
// are removed, unless they are roundrobin calls.
func withoutMinority(ops []history.Op) []history.Op {
	rotates := map[string]bool{}
	for _, op := range ops {
		if op.Kind == history.Register && op.Error == "" {
			before, known := rotates[op.Procedure]
			rotates[op.Procedure] = op.Policy == "roundrobin" && (before || !known)
		}
	}
	return slices.DeleteFunc(slices.Clone(ops), func(op history.Op) bool {
		return op.Kind == history.Call && !rotates[op.Procedure] && slices.ContainsFunc(ops, func(t history.Op) bool {
			return t.Kind == history.Trouble && t.Replica == op.Replica && t.Start <= op.End && op.Start <= t.End
		})
	})
}
