package interop

import "testing"

// A canary gets its share of the calls, and is drained when the manifest is saved with a share of zero.
func TestGuideReleasing(t *testing.T) {
	t.Parallel()
	g := newFailoverGuide(t, "releasing")
	g.copyExample("examples/guides/failover")
	g.startInstance("billing-0", "com.billing.balance")
	g.startInstance("billing-canary-0", "com.billing.balance")
	countAnswers := g.line("for i in")
	g.replay()

	g.edit("canary.yaml", "percent: 20", "percent: 0")
	g.awaitMatch(countAnswers, "10 ann owes nothing, says billing-0")
}

// A service that is edited into a pool with a canary still has a job, which moves to the canary when no other instance is left.
func TestGuideReleasingKeepsTheJob(t *testing.T) {
	t.Parallel()
	g := newFailoverGuide(t, "jobs")
	stable := g.startInstance("one", "com.ledger.leader")
	stable.awaitOutput("one wrote in term")
	g.edit("ledger.yaml", "invoke: first", "invoke: roundrobin\n  traffic: [{instances: two, percent: 20}]")
	canary := g.startInstance("two", "com.ledger.leader")
	g.awaitMatch("wamp call com.ledger.leader", "two")
	g.awaitMatch("wamp call com.ledger.leader", "one")
	stable.stop()
	canary.awaitOutput("two wrote in term")
}
