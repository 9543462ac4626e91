package interop

import "testing"

// The example with plain Autobahn works as printed. The caller's loop ends at the first call that fails.
func TestPlainAutobahnExample(t *testing.T) {
	t.Parallel()
	w := newWalkthrough(t)
	w.copyExample("examples/guides/autobahn")
	w.open("examples/standby/greet.yaml")
	w.write("greet.yaml", w.page)
	w.open("examples/guides/autobahn/README.md")
	w.startRouters()
	w.terminal(w.line(".venv/bin/python greet.py one"))
	w.awaitCallee("one", "active")
	w.terminal(w.line(".venv/bin/python greet.py two"))
	w.awaitCallee("two", "standby")
	caller := w.terminal(w.line("while wamp call"))
	caller.awaitOutput("Hello world, from one")
	w.run("curl -X POST")
	caller.awaitOutput("Hello world, from two")
	w.awaitCallee("one", "standby")
}
