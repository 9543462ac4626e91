package interop

import (
	"strconv"
	"strings"
	"syscall"
	"testing"
)

// The first example of Getting started works as printed. The caller's loop ends at the first call that fails.
func TestFirstExample(t *testing.T) {
	t.Parallel()
	w := newWalkthrough(t)
	w.open("docs/getting-started.md")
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

// Getting started works as printed, up to the move to Kubernetes.
func TestGettingStarted(t *testing.T) {
	t.Parallel()
	w := newWalkthrough(t)
	w.open("docs/getting-started.md")
	w.skipTo("Make it a service")
	w.save("greet.yaml")
	w.save("greet.py")
	w.startRouters()
	w.export()
	one := w.terminal(w.line("INSTANCE=one"))
	one.prints("working in term")
	two := w.terminal(w.line("INSTANCE=two"))
	w.awaitCallee("two", "standby")
	caller := w.terminal(w.line("while wamp call"))
	caller.prints("from one")

	w.shell(w.find("`(wamp switchover .*?)`"))
	two.prints("working in term")
	caller.prints("from two")

	two.stop() // the package handles SIGTERM as it does Ctrl-C
	caller.prints("from one")
	two = w.terminal(w.line("INSTANCE=two"))
	w.awaitCallee("two", "standby")

	if err := one.cmd.Process.Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	two.prints("working in term")
	caller.prints("from two")

	w.edit("greet.yaml", "  invoke: first\n", w.find("(?s)`invoke: first`:\n\n```yaml\n(.*?)```"))
	canary := w.terminal(w.line("INSTANCE=canary"))
	caller.prints("from canary")
	caller.prints("from two")
	two.stop()
	canary.prints("working in term") // a service with roundrobin has a job too
}

// docs/standalone.md works as printed: three routers with TLS and log-in serve the service of Getting started.
func TestRoutersWithoutKubernetes(t *testing.T) {
	t.Parallel()
	w := newWalkthrough(t)
	w.open("docs/getting-started.md")
	w.skipTo("Make it a service")
	w.save("greet.py")
	w.open("examples/production.yaml")
	w.write("production.yaml", w.page)
	w.open("docs/standalone.md")
	w.shell(w.find("(?s)```sh\n(umask .*?)```"))
	w.shell(w.find("(?s)```sh\n(for i in .*?)```"))

	for i := range 3 {
		for j := range 4 {
			port, err := freePort()
			if err != nil {
				t.Fatal(err)
			}
			w.ports = append(w.ports, ":"+strconv.Itoa(8080+100*i+j), ":"+strconv.Itoa(port))
		}
	}
	var routers []*exampleProcess
	for _, file := range []string{"router-0.yaml", "router-1.yaml", "router-2.yaml"} {
		w.edit(file, w.ports...)
		w.shell(strings.Replace(w.line("wamp-router check"), "router-0.yaml", file, 1) + " --strict")
		routers = append(routers, w.terminal(strings.Replace(w.line("wamp-router serve"), "router-0.yaml", file, 1)))
	}
	for _, router := range routers {
		router.prints("ready=true")
	}
	w.export()
	w.terminal("WAMP_AUTHID=greeter WAMP_TICKET_FILE=greeter INSTANCE=one .venv/bin/python greet.py").prints("working in term")
	if out := w.run("WAMP_AUTHID=web"); !strings.Contains(out, "Hello world, from one") {
		t.Errorf("the call printed %q", out)
	}
	if out := w.run("wamp status"); !strings.Contains(out, "router-2") {
		t.Errorf("the status lacks router-2:\n%s", out)
	}
}
