package interop

import (
	"encoding/json"
	"syscall"
	"testing"
)

// A take-over in the middle of a run leaves one report for each period, whether the old instance dies or finishes late.
func TestGuidePeriodicJobs(t *testing.T) {
	t.Parallel()
	for name, crash := range map[string]bool{"crash": true, "pause": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := newFailoverGuide(t, "periodic-jobs")
			pause := g.makePausable("reports.py")
			one := g.startInstance("one", "com.reports.list")
			one.awaitOutput("one stored ")
			two := g.startInstance("two", "com.reports.list")

			pause()
			one.awaitOutput("paused\n")
			if crash {
				g.signal(one, syscall.SIGKILL)
			}
			two.awaitOutput("two begins ")
			interrupted := two.awaitOutput("\n")
			two.awaitOutput("two stored " + interrupted)
			if !crash {
				g.signal(one, syscall.SIGCONT)
				// Wait until the resumed instance has finished its interrupted run.
				one.awaitOutput(" " + interrupted + "\n")
			}
			two.awaitOutput("two stored ")
			checkPeriodicReports(t, g.shell(g.find("`(wamp call com.reports.list)`")))
		})
	}
}

func checkPeriodicReports(t *testing.T, listed string) {
	t.Helper()
	const period = 2
	var reports [][2]any
	if err := json.Unmarshal([]byte(listed), &reports); err != nil {
		t.Fatalf("decoding the reports: %v: %s", err, listed)
	}
	if len(reports) < 3 || reports[0][1] != "one" || reports[len(reports)-1][1] != "two" {
		t.Fatalf("want reports of one and then of two, got %s", listed)
	}
	first, _ := reports[0][0].(float64)
	for i, report := range reports {
		if report[0] != first+float64(i*period) {
			t.Fatalf("a period is missing or stored twice: %s", listed)
		}
	}
}
