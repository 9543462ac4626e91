package interop

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/internal/testing/logbuffer"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	own "github.com/wamp-operator/wamp-operator/router/client"
)

// exampleProcess is a running program with its output.
type exampleProcess struct {
	*testproc.Process
	t *testing.T

	out  logbuffer.Buffer
	read int
}

func startExampleProcess(t *testing.T, command []string, env ...string) *exampleProcess {
	t.Helper()
	p := &exampleProcess{t: t}
	t.Cleanup(func() { t.Logf("%s:\n%s", command, p.out.String()) })
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	// Unbuffered, Python writes each argument of print separately, and another thread's log can come between them.
	cmd.Env = slices.Concat(os.Environ(), []string{"PYTHONUNBUFFERED="}, env)
	cmd.Stdout = &p.out
	p.Process = testproc.StartFor(t, cmd, testproc.Options{Combined: true})
	return p
}

// awaitOutput waits until the process prints text after the previous match, and returns the output between the two matches.
func (p *exampleProcess) awaitOutput(text string) string {
	p.t.Helper()
	var before string
	testwait.Poll(p.t, patience, 20*time.Millisecond, fmt.Sprintf("%s to print %q", p.Cmd, text), func() (found bool) {
		before, _, found = strings.Cut(p.out.String()[p.read:], text)
		return found
	})
	p.read += len(before) + len(text)
	return before
}

func (p *exampleProcess) stop() {
	p.t.Helper()
	_ = p.Signal(syscall.SIGTERM)
	if err := p.WaitWithin(patience); err != nil {
		p.t.Errorf("%s exited with %v after SIGTERM, want status 0", p.Cmd, err)
	}
}

// exampleCommands returns the commands of a language's Deployments, adapted to this machine, by container.
func exampleCommands(t *testing.T, language string) map[string][]string {
	dir := filepath.Join("../../examples", language)
	manifests, err := os.ReadFile(filepath.Join(dir, "deployment.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	interpreter := "node"
	if language == "python" {
		if interpreter = os.Getenv("EXAMPLES_PYTHON"); interpreter == "" {
			if interpreter, err = python(); err != nil {
				t.Fatal(err)
			}
		}
	}
	commands := map[string][]string{}
	for manifest := range strings.SplitSeq(string(manifests), "\n---\n") {
		if !strings.Contains(manifest, "kind: Deployment") {
			continue
		}
		var d appsv1.Deployment
		if err := yaml.UnmarshalStrict([]byte(manifest), &d); err != nil {
			t.Fatal(err)
		}
		if c := d.Spec.Template.Spec.Containers[0]; language == "go" {
			commands[c.Name] = []string{filepath.Join(built(t, goExamples), filepath.Base(c.Command[0]))}
		} else {
			commands[c.Name] = []string{interpreter, filepath.Join(dir, c.Command[1])}
		}
	}
	return commands
}

// The example services of each language fail over on routers that serve examples/wamp.yaml.
func TestExamples(t *testing.T) {
	t.Parallel()
	for _, language := range []string{"python", "javascript", "go"} {
		t.Run(language, func(t *testing.T) {
			t.Parallel()
			runExample(t, exampleCommands(t, language), readyTexts(language))
		})
	}
}

// readyTexts returns the text that each of a language's programs prints once it has registered or subscribed.
func readyTexts(language string) map[string]string {
	if language == "go" {
		return map[string]string{"service": "is standby", "subscriber": "subscribed"}
	}
	return map[string]string{"service": packageReady, "subscriber": packageReady}
}

// packageReady is the start of the line that wamp-service logs once it has registered and subscribed.
const packageReady = "ready (procedures"

func runExample(t *testing.T, commands map[string][]string, ready map[string]string) {
	port, err := freePort()
	if err != nil {
		t.Fatal(err)
	}
	url := func(replica int) string { return fmt.Sprintf("ws://127.0.0.1:%d/ws", port+10*replica) }
	start := func(name, instance string, replica int) *exampleProcess {
		return startExample(t, commands[name], "INSTANCE="+instance, "WAMP_ADDRESS="+url(replica), "WAMP_REALM=realm1")
	}
	startRouters := func() *exampleProcess {
		p := startExampleProcess(t, []string{program, "dev", "--listen", fmt.Sprint("127.0.0.1:", port), "-f", "../../examples/wamp.yaml"})
		p.awaitOutput("ready after")
		return p
	}

	one := start("service", "one", 0)
	// The service starts before the routers, as a pod can.
	one.awaitOutput("not connected")
	routers := startRouters()
	one.awaitOutput("one is active")
	two, subscriber := start("service", "two", 1), start("subscriber", "subscriber", 2)
	two.awaitOutput(ready["service"])
	subscriber.awaitOutput(ready["subscriber"])
	caller := start("caller", "caller", 2)
	answers := func(instance string) {
		t.Helper()
		if before := caller.awaitOutput("Hello world, from " + instance); strings.Contains(before, "failed") {
			t.Errorf("a call failed before instance %s answered: %s", instance, before)
		}
	}
	answers("one")

	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	admin, err := own.Dial(ctx, own.Config{Addresses: []string{url(2)}, Realm: "realm1"})
	if err == nil {
		_, err = admin.Call(ctx, "wamp.registration.switchover", "com.example.greet", own.Kwargs{"to": "two"})
		admin.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	one.awaitOutput("one is standby")
	two.awaitOutput("two is active")

	// The handler publishes this event before it returns, so the call is still open.
	subscriber.awaitOutput("two greets world")
	two.stop()
	answers("two")
	one.awaitOutput("one is active")
	answers("one")

	routers.stop()
	one.awaitOutput("one is standby")
	three := start("service", "three", 1)
	three.awaitOutput("not connected")
	// A service must also stop cleanly while it is disconnected.
	one.stop()
	routers = startRouters()
	three.awaitOutput("three is active")
	caller.awaitOutput("Hello world, from three")
	subscriber.awaitOutput("three greets world")

	routers.stop()
	three.awaitOutput("three is standby")
	startRouters()
	three.awaitOutput("three is active")
	four := start("service", "four", 0)
	four.awaitOutput(ready["service"])
	if err := three.Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	four.awaitOutput("four is active")
	caller.awaitOutput("Hello world, from four")

	five := start("service", "five", 1)
	five.awaitOutput(ready["service"])
	if err := four.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	five.awaitOutput("five is active")
	answers("five")
	if err := four.Signal(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	four.awaitOutput("four is standby")
	for _, p := range []*exampleProcess{caller, subscriber, four, five} {
		p.stop()
	}
	if strings.Contains(four.out.String(), "Traceback") {
		t.Error("the service printed a traceback after it was frozen")
	}
}
