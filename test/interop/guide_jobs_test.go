package interop

import (
	"strings"
	"syscall"
	"testing"
)

// The database refuses the write of an instance that was paused in a step and has been replaced.
func TestGuideJobs(t *testing.T) {
	t.Parallel()
	g := newFailoverGuide(t, "jobs")
	pause := g.makePausable("ledger.py")
	one := g.startInstance("one", "com.ledger.leader")
	one.awaitOutput("one wrote in term ")
	two := g.startInstance("two", "com.ledger.leader")

	pause()
	one.awaitOutput("paused\n")
	two.awaitOutput("two wrote in term ")
	g.signal(one, syscall.SIGCONT)
	one.awaitOutput("one ")
	if rest := one.awaitOutput("\n"); !strings.HasPrefix(rest, "was refused in term ") {
		t.Fatalf("the late write was not refused: one %s", rest)
	}
	g.awaitMatch("wamp callees com.ledger.leader", `\bone\b.*standby|standby.*\bone\b`)
}
