package interop

import (
	"strings"
	"testing"
)

// A call that directly follows a handover is answered from the state that the new job loads, even by an instance that still
// has the state of an earlier term.
func TestFailoverGuideHandlerWaitsForState(t *testing.T) {
	t.Parallel()
	g := newFailoverGuide(t, "failover")
	g.page = strings.ReplaceAll(g.page, "billing.py", "rates.py")
	// Each load lasts until a call has arrived, so that the call comes first even on a slow machine.
	g.edit("rates.py",
		"service = Service()", "service = Service()\ncalls = asyncio.Semaphore(0)",
		"await asyncio.sleep(1)", "await calls.acquire()",
		"(plan: str) -> int:", "(plan: str) -> int:\n    calls.release()")
	checkRate := func(when, want string) {
		t.Helper()
		if got := strings.TrimSpace(g.shell("wamp call com.billing.rate basic")); got != want {
			t.Fatalf("the rate %s is %s, want %s", when, got, want)
		}
	}
	g.startInstance("billing-0", "com.billing.rate")
	checkRate("after the start", "900")
	second := g.startInstance("billing-1", "com.billing.rate")

	g.edit("rates.json", "900", "950")
	g.shell("wamp switchover com.billing.rate")
	checkRate("after a switchover", "950")

	g.edit("rates.json", "950", "990")
	second.stop()
	checkRate("after the first instance has become active again", "990")
}

// A subscriber that starts after the publisher has exited gets the retained event.
func TestEventsGuideRetainsAnEvent(t *testing.T) {
	t.Parallel()
	for language, commands := range map[string][2]string{
		"Python":     {".venv/bin/python status.py", ".venv/bin/python display.py"},
		"JavaScript": {"node status.js", "node display.js"},
	} {
		t.Run(language, func(t *testing.T) {
			t.Parallel()
			g := newFailoverGuide(t, "events")
			g.skipTo("Give new subscribers the latest event")
			g.shell(g.find("(" + commands[0] + ")"))
			g.terminal(commands[1]).awaitOutput(g.find(commands[1] + ".*\n(.+)"))
		})
	}
}
