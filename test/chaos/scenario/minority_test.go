package scenario

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
)

// On the minority side of a split, calls with the policy first may use the local list, so the check skips them. Round-robin calls on
// that side are still checked.
func TestOnlyWhatAMinorityMayDoIsLeftOut(t *testing.T) {
	register := func(procedure, policy string) history.Op {
		return history.Op{Kind: history.Register, Procedure: procedure, Policy: policy, Start: 1, End: 2}
	}
	call := func(procedure, replica string, start int64) history.Op {
		return history.Op{Kind: history.Call, Procedure: procedure, Replica: replica, Start: start, End: start + 1}
	}
	ops := []history.Op{
		{Kind: history.Trouble, Replica: "small", Start: 10, End: 20},
		register("f", "first"), register("r", "roundrobin"),
		call("f", "small", 5), call("f", "small", 15), call("f", "large", 15), call("r", "small", 15), call("f", "small", 25),
	}
	got := withoutMinority(ops)
	if len(got) != len(ops)-1 {
		t.Fatalf("%d of %d operations are left, want exactly one removed", len(got), len(ops))
	}
	for _, op := range got {
		if op == ops[4] {
			t.Error("the minority's call with the policy first was kept, want it removed")
		}
	}
}
