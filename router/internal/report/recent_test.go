package report

import (
	"testing"
	"time"
)

// Failed calls stay in the window of recent calls for one minute if many calls follow, and for up to five minutes if few do.
func TestFailuresLeaveTheWindow(t *testing.T) {
	for perSample, want := range map[uint64]time.Duration{100: shortWindow, 1: 20 * SampleEvery, 0: longWindow} {
		var window callWindow
		began := time.Unix(0, 0)
		current := totals{all: 10, timeouts: 10}
		now := began
		for window.add(now, current); window.recent("", current).Timeouts > 0 && now.Sub(began) < time.Hour; window.add(now, current) {
			now = now.Add(SampleEvery)
			current.all += perSample
		}
		if got := now.Sub(began); got != want {
			t.Errorf("with %d calls between samples the failures counted for %v, want %v", perSample, got, want)
		}
	}
}
