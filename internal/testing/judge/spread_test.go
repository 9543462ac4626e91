package judge

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
)

func TestSpread(t *testing.T) {
	tests := []struct {
		name       string
		build      func(*historyBuilder)
		difference int64
		counted    int64
	}{
		{"all callees get the same number of calls", func(h *historyBuilder) { h.registers(1, 2, 3); h.calls(1, 2, 3, 1, 2, 3) }, 1, 6},
		{"the history ends in the middle of a round", func(h *historyBuilder) { h.registers(1, 2, 3); h.calls(2, 3, 1, 2) }, 1, 4},
		{"one callee gets two extra calls", func(h *historyBuilder) { h.registers(1, 2, 3); h.calls(1, 2, 3, 1, 1) }, 2, 5},
		{"one callee gets no call", func(h *historyBuilder) { h.registers(1, 2, 3); h.calls(1, 2, 1, 2) }, 2, 4},
		{"the callee list changes", func(h *historyBuilder) {
			h.registers(1, 2, 3)
			h.calls(1, 2)
			h.registers(4)
			h.calls(3, 4, 1, 2)
			h.ends(4)
			h.calls(3, 1, 2)
		}, 1, 9},
		{"a failed call ends the stable period", func(h *historyBuilder) { h.registers(1, 2); h.calls(1, 2, 1, 0, 1, 2) }, 1, 5},
		{"several calls are in flight", func(h *historyBuilder) {
			h.registers(1, 2)
			h.calls(1, 2, 1, 2)
			h.ops[3].Start, h.ops[3].End = h.ops[2].Start, h.ops[5].End+1
		}, 0, 4},
		{"one call is never answered", func(h *historyBuilder) {
			h.registers(1, 2)
			h.add(history.Op{Kind: history.Call}).End = history.Never
			h.calls(1, 1)
		}, 0, 0},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var h historyBuilder
			test.build(&h)
			if difference, counted := Spread(h.ops); difference != test.difference || counted != test.counted {
				t.Errorf("difference %d in %d calls, want %d in %d", difference, counted, test.difference, test.counted)
			}
		})
	}
}
