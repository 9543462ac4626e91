package timegrid

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestNextFiresAtMultiplesOfTheInterval(t *testing.T) {
	const ms = time.Millisecond
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		g := New()
		time.Sleep(7 * ms)
		for _, c := range []struct {
			grid           Grid
			interval, want time.Duration
		}{{g, 20 * ms, 20 * ms}, {g, 20 * ms, 40 * ms}, {g, 50 * ms, 50 * ms}, {g, 100 * ms, 100 * ms}, {Grid{}, 30 * ms, 130 * ms}} {
			<-c.grid.Next(c.interval)
			if got := time.Since(began); got != c.want {
				t.Errorf("Next(%v) fires at %v, want %v", c.interval, got, c.want)
			}
		}
	})
}
