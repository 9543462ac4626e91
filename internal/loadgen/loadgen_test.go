package loadgen

import (
	"maps"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

func TestQuantiles(t *testing.T) {
	for unit := time.Nanosecond; unit < time.Minute; unit += 1 + unit/7 {
		var h Histogram
		h.Add(5000 * unit)
		before := h
		for i := range time.Duration(1000) {
			h.Add((i + 1) * unit)
		}
		for q, want := range map[float64]time.Duration{0.001: unit, 0.5: 500 * unit, 0.99: 990 * unit, 1: 1000 * unit} {
			if got := h.Since(&before).Quantile(q); (got - want).Abs() > want/50 {
				t.Errorf("quantile %v is %v, want %v", q, got, want)
			}
		}
	}
}

func TestResultsFailuresAndSilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Generator
		g.Repeat(func() error { time.Sleep(20 * time.Millisecond); return nil })
		g.Repeat(func() error { return &client.Error{URI: "com.example.error"} })
		g.Repeat(func() error { <-t.Context().Done(); return nil })
		time.Sleep(95 * time.Millisecond)
		g.Stop()
		if h := g.Latencies(); h.Count != 5 || h.Quantile(1).Round(time.Millisecond) != 20*time.Millisecond {
			t.Errorf("%d calls of up to %v, want 5 of 20ms", h.Count, h.Quantile(1))
		}
		if got, want := g.Failures(), (map[string]uint64{"com.example.error": 10, "no answer came": 1}); !maps.Equal(got, want) {
			t.Errorf("failures are %v, want %v", got, want)
		}
	})
}

func TestOfferedCallsDoNotWaitForAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Generator
		g.CallAtRate(300, func(n int) error {
			switch n % 3 {
			case 0:
				time.Sleep(2 * time.Second)
			case 1:
				return &client.Error{URI: "com.example.error"}
			default:
				<-t.Context().Done()
			}
			return nil
		})
		time.Sleep(999 * time.Millisecond)
		g.Stop()
		if h := g.Latencies(); h.Count != 100 || h.Quantile(1).Round(100*time.Millisecond) != 2*time.Second {
			t.Errorf("%d calls of up to %v, want 100 of 2s", h.Count, h.Quantile(1))
		}
		if got, want := g.Failures(), (map[string]uint64{"com.example.error": 100, "no answer came": 100}); !maps.Equal(got, want) {
			t.Errorf("failures are %v, want %v", got, want)
		}
	})
}
