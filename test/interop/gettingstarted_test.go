package interop

import "testing"

// The example of the README works as printed. The caller's loop ends at the first call that fails.
func TestExampleOfTheREADME(t *testing.T) {
	t.Parallel()
	w := newWalkthrough(t)
	w.open("README.md")
	w.save("greet.yaml")
	w.save("greet.py")
	w.startRouters()
	w.terminal(w.line(".venv/bin/python greet.py one"))
	w.awaitCallee("one", "active")
	w.terminal(w.line(".venv/bin/python greet.py two"))
	w.awaitCallee("two", "standby")
	caller := w.terminal(w.line("while wamp call"))
	caller.prints("Hello world, from one")
	w.run("curl -X POST")
	caller.prints("Hello world, from two")
	w.awaitCallee("one", "standby")
}
