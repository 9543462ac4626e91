package interop

import "testing"

func TestCallingGuide(t *testing.T) {
	t.Parallel()
	inServiceLanguages(t, "caller", func(t *testing.T, command string) {
		g := startServiceGuide(t, "calling")
		g.terminal(g.line(".venv/bin/python payments.py")).awaitOutput(packageReady)
		got := g.shell(command + " 2>log || cat log")
		if want := g.shownAfter(".venv/bin/python caller.py"); got != want {
			t.Errorf("the caller printed:\n%s\nbut the page shows:\n%s", got, want)
		}
	})
}

// Routers can repeat a call that has no transaction hash, so the handler needs a key from its caller.
func TestCallingGuideWithoutATransactionHash(t *testing.T) {
	t.Parallel()
	g := startServiceGuide(t, "calling")
	g.terminal(g.line(".venv/bin/python payments.py")).awaitOutput(packageReady)
	g.answersAsShown("wamp call com.payments.charge 900")
	const withKey = "wamp call com.payments.charge 900 -k"
	g.answersAsShown(withKey)
	if got := g.run(withKey); got != "already charged\n" {
		t.Errorf("the repeated call printed %q, want \"already charged\"", got)
	}
}

func TestCallingGuideWithCustomOptions(t *testing.T) {
	t.Parallel()
	inServiceLanguages(t, "refund", func(t *testing.T, command string) {
		g := startServiceGuide(t, "calling")
		g.terminal(g.line(".venv/bin/python payments.py")).awaitOutput(packageReady)
		g.terminal(command).awaitOutput(g.shownAfter(".venv/bin/python refund.py"))
	})
}
