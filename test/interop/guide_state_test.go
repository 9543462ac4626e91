package interop

import (
	"strings"
	"testing"
)

// The recipe's count goes on after a switchover, and after SIGTERM in an instance that still has an older count.
func TestFailoverGuideKeepsState(t *testing.T) {
	t.Parallel()
	for language, command := range map[string]string{"Python": ".venv/bin/python counter.py", "JavaScript": "node counter.js"} {
		t.Run(language, func(t *testing.T) {
			t.Parallel()
			g := newFailoverGuide(t, "failover")
			g.page = strings.ReplaceAll(g.page, ".venv/bin/python billing.py", command)
			checkNext := func(when, want string) {
				t.Helper()
				if got := strings.TrimSpace(g.shell("wamp call com.billing.next")); got != want {
					t.Fatalf("the number %s is %s, want %s", when, got, want)
				}
			}
			g.startInstance("billing-0", "com.billing.next")
			checkNext("after the start", "1")
			second := g.startInstance("billing-1", "com.billing.next")
			g.shell("wamp switchover com.billing.next")
			checkNext("after a switchover", "2")
			second.stop()
			checkNext("after the first instance has become active again", "3")
		})
	}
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
