package interop

import "testing"

// The service answers while a handler and its job block. Here both block for longer than the test runs.
func TestBlockingGuide(t *testing.T) {
	t.Parallel()
	g := startServiceGuide(t, "blocking")
	g.edit("reports.py", "time.sleep(8)", "time.sleep(3600)")
	reports := g.terminal(g.line(".venv/bin/python reports.py"))
	reports.awaitOutput("archiving old reports")
	g.terminal("wamp call com.reports.build 3600")
	reports.awaitOutput("building a report")
	g.answersAsShown("wamp call com.reports.ping")
	g.answersAsShown("wamp call com.reports.build 0")
}
