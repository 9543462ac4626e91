package interop

import "testing"

// The README's service is accepted by the README's manifest, and fails over. Both are used as printed.
func TestServiceOfTheREADME(t *testing.T) {
	t.Parallel()
	w := newWalkthrough(t)
	w.open("README.md")
	w.write("greeter.py", w.find("(?s)```python\n(.*?)```"))
	w.write("greet.yaml", w.find("(?s)```yaml\n(.*?)```"))
	w.open("examples/standby/routers.yaml")
	w.write("routers.yaml", w.page)
	// The tutorial has the commands that run a service without Kubernetes.
	w.open("docs/getting-started.md")
	w.startRouters()
	w.export()

	one := w.terminal(w.line("INSTANCE=one"))
	w.awaitCallee("one", "active")
	w.terminal(w.line("INSTANCE=two"))
	w.awaitCallee("two", "standby")
	call := w.line("wamp call com.example.greet world")
	w.awaitOutputMatching(call, "Hello world, from one")
	one.stop()
	w.awaitOutputMatching(call, "Hello world, from two")
}
