package wamp

import (
	"math"
	"slices"
	"testing"
)

// Converting the largest and smallest doubles costs no allocation per number. Programs fill tables with them to mean "no limit" or
// "no data".
func TestLimitsOfDoublesAreConvertedWithoutAllocationsOfTheirOwn(t *testing.T) {
	const count = 1000
	for _, number := range []float64{1.5, math.MaxFloat64, -math.MaxFloat64, 1e308, 0x1p-1022} {
		p := MustPayload(JSON, slices.Repeat([]any{number}, count), nil)
		allocations := testing.AllocsPerRun(2, func() {
			if _, err := p.In(MessagePack); err != nil {
				t.Fatal(err)
			}
		})
		if allocations >= count {
			t.Errorf("%d times %v: %v allocations, want fewer than one per number", count, number, allocations)
		}
	}
}
