package interop

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testport"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

const (
	callGreeter = "wamp call com.example.greet Ann"
	// greeterJobStarted is what the greeter's job prints before the name of its instance.
	greeterJobStarted = "the job runs in "
)

// startProcessGroup starts a command line that has child processes, and returns a function that stops all of them. Defer that
// function: before cleanups run, the test's context kills only the parent.
func (w *walkthrough) startProcessGroup(line string) (parent *exampleProcess, stop func()) {
	w.t.Helper()
	parent = w.terminal("setsid " + line)
	return parent, func() {
		group := -parent.Pid
		_ = syscall.Kill(group, syscall.SIGTERM)
		defer time.AfterFunc(patience, func() { _ = syscall.Kill(group, syscall.SIGKILL) }).Stop()
		_ = parent.Wait()
	}
}

// A call survives a breakpoint that outlasts the default unresponsiveAfter. The job restarts only if the debugger has stopped
// the event loop for longer than the lease lasts.
func TestDevelopmentGuideBreakpoint(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		edits       []string // pairs of old and new text, for the program and its manifest
		jobRestarts bool
	}{
		"an async handler loses the lease":       {jobRestarts: true},
		"a plain def keeps the lease":            {edits: []string{"async def greet", "def greet"}},
		"a longer leaseDuration keeps the lease": {edits: []string{"1h}", "1h, leaseDuration: 5m}"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWalkthrough(t)
			w.copyExample("examples/guides/development")
			w.edit("greeter.py", test.edits...)
			w.edit("local.yaml", test.edits...)
			w.open("examples/guides/development/README.md")
			w.startRouters()
			w.env = append(w.env, "WAMP_ADDRESS=ws://127.0.0.1:"+w.ports[1]+"/ws")
			must.Succeed(t, syscall.Mkfifo(filepath.Join(w.dir, "keyboard"), 0o600))
			greeter := w.terminal(w.line(".venv/bin/python greeter.py") + " <> keyboard")
			greeter.awaitOutput(greeterJobStarted)

			caller := w.terminal(w.line("wamp call"))
			greeter.awaitOutput("(Pdb)")
			// The routers are real processes, so the default unresponsiveAfter of 10 s has to pass in real time.
			time.Sleep(15 * time.Second)
			w.shell("echo c > keyboard")
			if answer := caller.awaitOutput("\n"); !strings.HasPrefix(answer, "Hello debugger") {
				t.Fatalf("the caller printed %q, want a greeting", answer)
			}

			if test.jobRestarts {
				greeter.awaitOutput(greeterJobStarted)
			}
			greeter.stop()
			if lost := strings.Contains(greeter.out.String(), " lost"); lost != test.jobRestarts {
				t.Errorf("the greeter logged a lost lease: %v, want %v", lost, test.jobRestarts)
			}
		})
	}
}

// After an edit, the file watcher restarts the program. The old process releases its lease, and no call fails meanwhile.
func TestDevelopmentGuideReload(t *testing.T) {
	t.Parallel()
	for file, watcher := range map[string]string{"greeter.py": ".venv/bin/python -m watchdog", "greeter.js": "node --watch"} {
		t.Run(file, func(t *testing.T) {
			t.Parallel()
			g := newFailoverGuide(t, "development")
			// A starved machine can need more than the default hold to start the program.
			g.edit("local.yaml", "  invoke:", "  hold: 5m\n  invoke:")
			g.shell("mkdir package && touch package.tmp")
			command := g.line(watcher)
			if file == "greeter.py" {
				command = withCurrentWatchdog(t, command)
			}
			greeter, stop := g.startProcessGroup(command)
			defer stop()
			greeter.awaitOutput(greeterJobStarted)

			// sed replaces the file in one step. A write in place can cause a second restart, and a watchmedo that is stopped during
			// a restart leaves its child running.
			g.shell("sed -i s/Hello/Welcome/ " + file)
			greeter.awaitOutput("released")
			testwait.Until(t, patience, "an answer of the edited program", func() bool {
				return strings.HasPrefix(g.shell(callGreeter+" --timeout 5m"), "Welcome Ann")
			})
			greeter.awaitOutput(greeterJobStarted)
			if file == "greeter.py" {
				g.editSubfolderAndBreakProgram(greeter)
			}
		})
	}
}

// withCurrentWatchdog returns the guide's command with a Python for the watcher that has the watchdog which pip would install.
func withCurrentWatchdog(t *testing.T, command string) string {
	python := os.Getenv("TEST_WATCHDOG_PYTHON")
	if python == "" {
		testrun.Missing(t, "TEST_WATCHDOG_PYTHON does not name a Python with a current watchdog; make test-interop sets it")
	}
	return strings.Replace(command, ".venv/bin/python", `"`+python+`"`, 1)
}

// editSubfolderAndBreakProgram checks what watchmedo does only with the guide's flags. An edit in a subfolder restarts the program,
// and a program with a syntax error stays down until the next edit.
func (w *walkthrough) editSubfolderAndBreakProgram(greeter *exampleProcess) {
	w.t.Helper()
	w.shell("mv package.tmp package/module.py")
	greeter.awaitOutput("released")
	greeter.awaitOutput(greeterJobStarted)

	w.shell("sed -i '$a def (' greeter.py")
	greeter.awaitOutput("SyntaxError")
	// A watcher that restarts the broken program prints the error again within this time. There is no event to wait for.
	time.Sleep(2 * time.Second)
	w.shell("sed -i '$d' greeter.py")
	if output := greeter.awaitOutput(greeterJobStarted); strings.Contains(output, "SyntaxError") {
		w.t.Errorf("the watcher restarted the broken program without an edit:\n%s", output)
	}
}

// The two workers of a web server have different instance names and share the calls, and only one of them runs the job.
func TestDevelopmentGuideWebWorkers(t *testing.T) {
	t.Parallel()
	g := newFailoverGuide(t, "development")
	server, stop := g.startProcessGroup(strings.Replace(g.line(".venv/bin/python -m uvicorn"), "8000", "0", 1))
	defer stop()
	server.awaitOutput(greeterJobStarted)
	g.awaitMatch("wamp callees com.example.greet", `(?m)^2 `)

	first := g.shell(callGreeter)
	if second := g.shell(callGreeter); second == first {
		t.Errorf("two calls were both answered with %q, want answers of two instances", first)
	}
	if jobs := strings.Count(server.out.String(), greeterJobStarted); jobs != 1 {
		t.Errorf("the job started %d times, want once", jobs)
	}
}

// A service behind kubectl port-forward gets the calls of the cluster's other clients. When the forwarded router is lost, the
// guide's loop restarts kubectl, and the service reconnects.
func TestDevelopmentGuidePortForward(t *testing.T) {
	t.Parallel()
	g := newFailoverGuide(t, "development")
	inCluster := strings.NewReplacer(g.ports...).Replace
	localPort := strconv.Itoa(must.Value(testport.Reserve(1)))
	g.ports = []string{"8080", localPort}
	g.env = append(g.env, inCluster("ROUTER_PORTS=8080 8090 8100"), "WAMP_ADDRESS=ws://127.0.0.1:"+localPort+"/ws")
	g.write("portforward.py", string(must.Value(os.ReadFile("python/portforward.py"))))
	g.write("forward.sh", "kubectl() { .venv/bin/python portforward.py \"$@\"; }\n"+g.line("while true"))
	loop, stop := g.startProcessGroup("sh forward.sh")
	defer stop()
	loop.awaitOutput(inCluster("-> 8080"))
	greeter := g.terminal(g.line(".venv/bin/python greeter.py"))
	greeter.awaitOutput(greeterJobStarted)

	g.shell(inCluster("curl -fsS -X POST http://127.0.0.1:8101/restart/dev-0"))
	loop.awaitOutput("lost connection to pod")
	loop.awaitOutput("Forwarding from")
	greeter.awaitOutput(greeterJobStarted)
	g.awaitMatch(inCluster(callGreeter+" --address 127.0.0.1:8100"), "^Hello Ann")
}
