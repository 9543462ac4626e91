package router

import "testing"

// The end of each burst of clients is reported once, so that memory is released once.
func TestBurstOfClientsIsOverOnce(t *testing.T) {
	t.Parallel()
	b := burstDetector{minGrowth: clientBurst}
	for i, step := range []struct {
		open int64
		over bool
	}{
		{0, false}, {900, false}, {900, false}, {1500, false}, {1550, true}, {1550, false}, {2400, false}, {2400, false},
		{100, false}, {100, false}, {1200, false}, {1210, true},
	} {
		if got := b.observe(step.open); got != step.over {
			t.Errorf("step %d, %d clients: observe() = %v, want %v", i, step.open, got, step.over)
		}
	}
}
