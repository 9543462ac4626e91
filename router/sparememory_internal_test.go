package router

import "testing"

func TestSpareMemory(t *testing.T) {
	const mib = 1 << 20
	const limit = 460 * mib
	for name, c := range map[string]struct {
		live, charged int64
		admits        bool
	}{
		"idle clients below the threshold":      {live: 370, admits: true},
		"idle clients above it":                 {live: 390},
		"full buffers, with their reserve":      {live: 300, charged: 288, admits: true},
		"full buffers of a large limits.memory": {live: 440, charged: 420, admits: true},
		"full buffers beside many clients":      {live: 400, charged: 230},
	} {
		use := memoryUse{live: c.live * mib, overhead: 10 * mib}
		if spare := use.spare(limit, c.charged*mib); (spare > 0) != c.admits {
			t.Errorf("%s: %d bytes are spare, want a new connection admitted: %t", name, spare, c.admits)
		}
	}
}
