package interop

import "testing"

// Each of the five policies gives the output that its guide shows, with a callee at each of three routers.
func TestPoliciesGuide(t *testing.T) {
	t.Parallel()
	const calls = "sh calls.sh"
	w := newWalkthrough(t)
	w.copyExample("examples/guides/policies")
	w.open("docs/policies.md")
	w.startRouters()
	w.edit("calls.sh", w.ports...)
	register := func(letter string) *exampleProcess {
		callee := w.terminal(w.line("wamp register com.example.who --value " + letter))
		callee.awaitOutput("registered")
		return callee
	}
	change := func(from, to string) {
		w.edit("procedure.yaml", "invoke: "+from, "invoke: "+to)
		w.awaitOutputMatching("wamp callees com.example.who", "realm1: "+to)
	}
	a := register("A")
	b := register("B")
	c := register("C")
	w.awaitShownOutput(calls)

	change("roundrobin", "random")
	// Only the policy random can choose the same callee twice in a row and then a different one.
	w.awaitOutputMatching(calls, "A A [BC]|B B [AC]|C C [AB]")

	change("random", "first")
	// Skip the page's section on random, because its output cannot be reproduced.
	w.page = w.find("(?s)(.*)## random") + w.find("(?s)(## first.*)")
	w.awaitShownOutput(calls)
	a.stop()
	w.awaitShownOutput(calls)

	change("first", "last")
	w.awaitShownOutput(calls)
	register("A")
	w.awaitShownOutput(calls)

	b.stop()
	c.stop()
	change("last", "single")
	w.awaitShownOutput(calls)
	w.awaitShownOutput("wamp register")
}
