package dealer

import (
	"testing"
	"time"
)

func TestCounts(t *testing.T) {
	const seconds = 100
	for name, test := range map[string]struct {
		perSecond     int
		served, later time.Duration
		recent        uint64
		unmet         int
	}{
		"short calls":                   {perSecond: 80, served: 250 * time.Millisecond, recent: 4800, unmet: 20},
		"unmet demand below one callee": {perSecond: 1, served: time.Millisecond, recent: 60, unmet: 1},
		"long calls":                    {perSecond: 2, served: 30 * time.Second, recent: 120, unmet: 60},
		"calls beyond a minute":         {perSecond: 2, served: time.Hour, recent: 120, unmet: 120},
		"no call has ended":             {perSecond: 2, recent: 120, unmet: 120},
		"the overload is over":          {perSecond: 80, served: time.Second, later: 15 * time.Second, recent: 3600},
		"a minute after the overload":   {perSecond: 80, later: time.Minute},
	} {
		var m SheddingMeter
		now := time.Unix(1_800_000_000, 0)
		for range seconds {
			now = now.Add(time.Second)
			for range test.perSecond {
				m.Refused(now)
			}
			if test.served > 0 {
				m.Served(test.served)
			}
		}
		want := SheddingCounts{Total: uint64(seconds * test.perSecond), Recent: test.recent, Unmet: test.unmet}
		if got := m.Counts(now.Add(test.later)); got != want {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}
