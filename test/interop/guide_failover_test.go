package interop

import (
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"
)

// failoverGuide follows a guide whose example runs several instances of one service.
type failoverGuide struct{ *walkthrough }

// newFailoverGuide copies examples/guides/TOPIC, and starts the routers as its README describes.
func newFailoverGuide(t *testing.T, topic string) failoverGuide {
	t.Helper()
	w := newWalkthrough(t)
	w.copyExample("examples/guides/" + topic)
	w.open("examples/guides/" + topic + "/README.md")
	w.startRouters()
	w.env = append(w.env, "WAMP_ADDRESS=ws://127.0.0.1:"+w.ports[1]+"/ws")
	return failoverGuide{w}
}

// startInstance runs the page's command for an instance, and waits until it is a callee of a procedure.
func (g failoverGuide) startInstance(name, procedure string) *exampleProcess {
	g.t.Helper()
	instance := g.terminal(g.line("INSTANCE=" + name))
	g.awaitMatch("wamp callees "+procedure, `(?m)^\d+ .* `+name+`\b`)
	return instance
}

// awaitMatch runs a command until it succeeds with output that matches a pattern.
func (g failoverGuide) awaitMatch(command, pattern string) {
	g.t.Helper()
	wanted := regexp.MustCompile(pattern)
	var out string
	var err error
	for end := time.Now().Add(patience); time.Now().Before(end); time.Sleep(200 * time.Millisecond) {
		out, err = g.output(command)
		if err == nil && wanted.MatchString(out) {
			return
		}
	}
	g.t.Fatalf("%s printed nothing that matches %s: %v\n%s", command, pattern, err, out)
}

// replay runs the commands of the next console block, and compares their output with the block's, apart from spacing and
// session ids. Each call consumes its block.
func (g failoverGuide) replay() {
	g.t.Helper()
	block := g.find("(?s)(```console\n.*?)```")
	g.page = strings.Replace(g.page, block, "", 1)
	session := regexp.MustCompile(`\d{6,}`)
	normalize := func(text string) string {
		return strings.Join(strings.Fields(session.ReplaceAllString(text, "ID")), " ")
	}
	for _, step := range strings.Split(block, "\n$ ")[1:] {
		command, want, _ := strings.Cut(step, "\n")
		if got := g.shell(command); normalize(got) != normalize(want) {
			g.t.Fatalf("%s printed:\n%s\nthe page shows:\n%s", command, got, want)
		}
	}
}

func (g failoverGuide) signal(instance *exampleProcess, signal syscall.Signal) {
	g.t.Helper()
	if err := instance.Signal(signal); err != nil {
		g.t.Fatal(err)
	}
}

// makePausable returns a function that suspends a Python example after its next time.sleep, the call that simulates its
// work. A SIGSTOP from outside could instead arrive between two steps, or while the program has locked its database.
func (g failoverGuide) makePausable(file string) (pause func()) {
	g.t.Helper()
	g.write("pausable.py", `import os, signal, time

def sleep(seconds):
    time.sleep(seconds)
    if os.path.exists("pause"):
        os.remove("pause")
        print("paused", flush=True)
        signal.raise_signal(signal.SIGSTOP)
`)
	g.edit(file, "import time\n", "import pausable, time\n", "time.sleep(", "pausable.sleep(")
	return func() { g.write("pause", "") }
}

func TestGuideFailover(t *testing.T) {
	t.Parallel()
	g := newFailoverGuide(t, "failover")
	active := g.startInstance("billing-0", "com.billing.balance")
	g.startInstance("billing-1", "com.billing.balance")
	g.replay()

	g.signal(active, syscall.SIGKILL)
	g.replay()

	g.startInstance("billing-0", "com.billing.balance")
	g.replay()
}
