package e2e

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
)

// exampleProcedure is the URI that the services of the examples register.
const exampleProcedure = "com.example.greet"

// exampleLanguages are the folders in examples/.
var exampleLanguages = []string{"go", "javascript", "python"}

// exampleCluster applies examples/wamp.yaml in its own namespace, unless an earlier step has, and builds the Go example
// into programs and an image.
func (h *harness) exampleCluster(t *testing.T, ctx context.Context) *testCluster {
	t.Helper()
	s := &testCluster{harness: h, namespace: "wamp-example", cluster: "example"}
	if h.examplesApplied {
		return s
	}
	h.Step("The examples")
	build := h.Cluster.Command(ctx, "go", "run", "./hack/images", "-out", s.exampleDir(), "-repo", "docker.io/library", "-tag", "dev",
		"greeter-go=./examples/go/service,./examples/go/caller,./examples/go/subscriber,./test/demo/cmd/slow-start")
	out, err := build.CombinedOutput()
	if err != nil {
		t.Fatalf("building the Go example: %v\n%s", err, out)
	}
	_, err = h.Cluster.Kube(ctx, "load", filepath.Join(s.exampleDir(), "greeter-go.tar"))
	must.Succeed(t, err)
	s.resetNamespace(t, ctx)
	s.do(t, ctx, "apply", "-f", "examples/wamp.yaml")
	s.awaitHealthy(t, ctx, 3, 90*time.Second)
	h.examplesApplied = true
	return s
}

func (s *testCluster) exampleDir() string { return filepath.Join(s.Images.Dir, "examples") }

// exampleProgram is a program of the examples that runs on this machine, and connects through the Service.
type exampleProgram struct {
	name string
	stop func()

	mu    sync.Mutex
	lines []outputLine
}

type outputLine struct {
	at   time.Time
	text string
}

// startExample runs a program of the examples with its default settings until the test ends, or stop is called.
func (s *testCluster) startExample(t *testing.T, ctx context.Context, language, program, instance string) *exampleProgram {
	t.Helper()
	command := map[string][]string{
		"go":         {filepath.Join(s.exampleDir(), "bin", program)},
		"javascript": {"node", "examples/javascript/" + program + ".js"},
		"python":     {examplePython(), "-B", "-u", "examples/python/" + program + ".py"},
	}[language]
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Dir = s.Cluster.Repo
	cmd.Env = append(os.Environ(), "WAMP_ADDRESS=ws://"+s.service(t, ctx)+"/ws", "INSTANCE="+instance,
		"NODE_PATH=test/interop/autobahn/node_modules", "PYTHONPATH=clients/python", "NO_PROXY=*", "no_proxy=*")
	p := &exampleProgram{name: instance}
	record := testproc.EachLine(func(line string) {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.lines = append(p.lines, outputLine{time.Now(), line})
	})
	process := testproc.StartFor(t, cmd, testproc.Options{Read: record, Combined: true})
	p.stop = func() { _ = process.Kill() }
	t.Cleanup(func() {
		p.stop()
		if t.Failed() {
			t.Logf("the last output of %s:\n%s", instance, p.tail(10))
		}
	})
	return p
}

// examplePython returns an interpreter that can import Autobahn. It prefers Debian's, which may not be the first in PATH.
var examplePython = sync.OnceValue(func() string {
	if exec.Command("/usr/bin/python3", "-c", "import autobahn").Run() == nil {
		return "/usr/bin/python3"
	}
	return "python3"
})

// startCaller starts the caller of an example, and waits for its first answer.
func (s *testCluster) startCaller(t *testing.T, ctx context.Context, language, instance string) *exampleProgram {
	t.Helper()
	caller := s.startExample(t, ctx, language, "caller", instance)
	s.awaitAnswers(t, ctx, time.Now(), caller)
	return caller
}

// awaitAnswers waits until each caller has received a result later than the time after.
func (s *testCluster) awaitAnswers(t *testing.T, ctx context.Context, after time.Time, callers ...*exampleProgram) {
	t.Helper()
	for _, caller := range callers {
		s.eventually(t, ctx, 90*time.Second, "an answer for "+caller.name, func() (bool, string) {
			return len(caller.matching(greeting, after)) > 0, caller.tail(1)
		})
	}
}

// These patterns match a caller's output for a successful call, capturing the instance that answered, and for a failed call.
var (
	greeting   = regexp.MustCompile(`Hello world, from (\S+)`)
	failedCall = regexp.MustCompile(`call failed`)
)

// matching returns the output lines that match pattern and were printed after the given time.
func (p *exampleProgram) matching(pattern *regexp.Regexp, after time.Time) []outputLine {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(p.lines), func(line outputLine) bool {
		return !line.at.After(after) || !pattern.MatchString(line.text)
	})
}

// tail returns the last n lines with their times.
func (p *exampleProgram) tail(n int) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	var out []string
	for _, line := range p.lines[max(0, len(p.lines)-n):] {
		out = append(out, line.at.Format("15:04:05.000 ")+line.text)
	}
	return strings.Join(out, "\n")
}

// longestSilence returns the longest time without an answer, from since until now.
func (p *exampleProgram) longestSilence(since time.Time) time.Duration {
	var longest time.Duration
	for _, line := range p.matching(greeting, since) {
		longest = max(longest, line.at.Sub(since))
		since = line.at
	}
	return max(longest, time.Since(since))
}

// activeInstances returns the instances that have answered a caller since a time, with one entry for each change.
func (p *exampleProgram) activeInstances(since time.Time) []string {
	var instances []string
	for _, line := range p.matching(greeting, since) {
		instances = append(instances, greeting.FindStringSubmatch(line.text)[1])
	}
	return slices.Compact(instances)
}

// failedCalls logs and counts the calls that have failed since a time.
func failedCalls(t *testing.T, since time.Time, callers []*exampleProgram) float64 {
	t.Helper()
	failed := 0
	for _, caller := range callers {
		for _, line := range caller.matching(failedCall, since) {
			t.Logf("%s: %s", caller.name, line.text)
			failed++
		}
	}
	return float64(failed)
}

// exampleCallees waits until exactly n services have registered, and returns them.
func (s *testCluster) exampleCallees(t *testing.T, ctx context.Context, n int) []v1alpha1.RouterCalleeState {
	t.Helper()
	var found []v1alpha1.RouterCalleeState
	s.eventually(t, ctx, time.Minute, fmt.Sprintf("%d callees of %s", n, exampleProcedure), func() (bool, string) {
		states, err := s.states(ctx)
		if err != nil {
			return false, err.Error()
		}
		found = callees(states[0], exampleProcedure)
		return len(found) == n, fmt.Sprintf("%+v", found)
	})
	return found
}

// sessions returns the total number of sessions at the named routers. Without names, it counts all routers.
func (s *testCluster) sessions(t *testing.T, ctx context.Context, routers ...string) int {
	t.Helper()
	states, err := s.states(ctx)
	must.Succeed(t, err)
	sessions := 0
	for _, state := range states {
		if len(routers) == 0 || slices.Contains(routers, state.Router.Replica) {
			sessions += state.Router.Sessions
		}
	}
	return sessions
}
