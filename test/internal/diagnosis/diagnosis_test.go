package diagnosis

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestWatch(t *testing.T) {
	const silent = `{}`
	link := Fault{"r0", "r1"}
	for _, test := range []struct {
		name string
		// every is the interval between failed calls, and lasts is how long the failures continue.
		every, lasts time.Duration
		fault        Fault
		status       string
		violates     bool
	}{
		{"silence", time.Second, 17 * time.Second, link, silent, true},
		{"a short fault", time.Second, 14 * time.Second, link, silent, false},
		{"a recurring fault", 4 * time.Second, time.Minute, link, silent, true},
		{"separate faults", 10 * time.Second, time.Minute, link, silent, false},
		{"a notice names the broken link", time.Second, time.Minute, link, `{"notices": [{"summary": "The link between r0 and r1 is slow"}]}`, false},
		{"a notice names a different link", time.Second, time.Minute, link, `{"notices": [{"summary": "The link between r0 and r10 is slow"}]}`, true},
		{"the only notice is outdated", time.Second, time.Minute, link, `{"notices": [{"summary": "link r0 r1", "last": "1999-01-01T00:00:00Z"}]}`, true},
		{"the status names only failed calls", time.Second, time.Minute, link, `{"problems": [{"summary": "calls fail at r0, r1"}]}`, true},
		{"the status names the router by its address", time.Second, time.Minute, Fault{"r0"}, `{"findings": ["host:1 did not respond: timeout."]}`, false},
		{"the status command prints nothing", time.Second, time.Minute, link, ``, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			failures := func(until time.Time) int { return int(min(until.Sub(began), test.lasts) / test.every) }
			stop := Watch(t.Context(), Harness{
				Harmed: func(since time.Time) bool { return failures(time.Now()) > failures(since) },
				Faults: func() []Fault { return []Fault{test.fault} },
				Status: func() (Status, error) { return Parse(test.status, map[string]string{"host:1": "r0"}) },
			})
			time.Sleep(time.Minute)
			if _, err := stop(); (err != nil) != test.violates {
				t.Errorf("%s: Watch returned %v, want a violation: %t", test.name, err, test.violates)
			}
		})
	}
}

func TestHealthyRunMayShowOnlyEarlierFaults(t *testing.T) {
	began := time.Now()
	for last, violates := range map[time.Time]bool{{}: true, began.Add(time.Second): true, began.Add(-time.Second): false} {
		err := Status{{Summary: "r0 was lost", Last: last}}.CheckHealthySince(began)
		if (err != nil) != violates {
			t.Errorf("with Last = %v, CheckHealthySince() = %v, want a violation: %t", last, err, violates)
		}
	}
}
