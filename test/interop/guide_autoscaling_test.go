package interop

import "testing"

// A call to a pool without workers counts as waiting, and the first worker answers it. The tests with KEDA are in test/e2e.
func TestGuideAutoscaling(t *testing.T) {
	t.Parallel()
	g := newFailoverGuide(t, "autoscaling")
	g.open("examples/guides/scaling/worker.py")
	g.write("worker.py", g.page)
	g.open("examples/guides/autoscaling/README.md")

	caller := g.terminal(g.line("wamp call"))
	g.awaitMatch("curl -s http://127.0.0.1:"+g.ports[3]+"/metrics", `wamp_router_procedure_calls_waiting\{.*\} 1\n`)
	g.terminal(g.line("WAMP_REALM=shop"))
	caller.awaitOutput(g.find("(?s)```text\n(.*?)```"))
}
