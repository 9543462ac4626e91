package behavior

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// suite is the compiled tests of one folder.
type suite struct {
	dir, program string
	// leftOut has the compiler's message for each file that was removed.
	leftOut map[string]string
}

// compileError matches a compiler error in one of the suite's test files, and captures the file name.
var compileError = regexp.MustCompile(`(?m)^\s*(?:\./)?(\w+_test\.go):\d+:.*`)

// brokenPackage matches the line before the compiler's errors in an imported internal package.
var brokenPackage = regexp.MustCompile(`(?m)^# (\S+/internal/\S+)$`)

// leaveOut removes a test file, unless it is gone already.
func (s *suite) leaveOut(file, message string) {
	if os.Remove(filepath.Join(s.dir, file)) == nil {
		s.leftOut[file] = message
	}
}

// leaveOutImporters removes the test files that import a package.
func (s *suite) leaveOutImporters(t *testing.T, broken string) {
	files, err := fs.Glob(os.DirFS(s.dir), "*_test.go")
	must.Succeed(t, err)
	for _, file := range files {
		if bytes.Contains(read(t, s.dir, file), []byte(`"`+broken+`"`)) {
			s.leaveOut(file, broken+" does not compile")
		}
	}
}

// compile compiles the tests of a folder. It removes the files that do not compile, and then those that needed them.
func compile(t *testing.T, dir string) *suite {
	s := &suite{dir: dir, program: filepath.Join(t.TempDir(), "suite.test"), leftOut: map[string]string{}}
	for {
		out, err := s.command(t, "go", "list", "-test", "-export", "-mod=mod").CombinedOutput()
		if err == nil {
			return s
		}
		if bytes.Contains(out, []byte("existing contents have changed since last read")) {
			// A parallel suite has just modified the shared go.mod, so try again.
			continue
		}
		if s.mapNames(t, string(out)) {
			continue
		}
		before := len(s.leftOut)
		for _, found := range compileError.FindAllStringSubmatch(string(out), -1) {
			s.leaveOut(found[1], strings.TrimSpace(found[0]))
		}
		for _, found := range brokenPackage.FindAllStringSubmatch(string(out), -1) {
			s.leaveOutImporters(t, found[1])
		}
		if len(s.leftOut) == before {
			t.Fatalf("the tests do not compile: %v\n%s", err, out)
		}
	}
}

// link builds the suite's test binary.
func (s *suite) link(t *testing.T) {
	out, err := s.command(t, "go", "test", "-c", "-vet=off", "-mod=mod", "-ldflags=-s -w", "-o", s.program).CombinedOutput()
	if err != nil {
		t.Fatalf("building the tests: %v\n%s", err, out)
	}
	if _, err := os.Stat(s.program); err != nil {
		t.Fatal("no test file compiles")
	}
}

func (s *suite) command(t *testing.T, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir = s.dir
	// Clear the variables that name prebuilt programs, so that the tests build the programs from the tree.
	cmd.Env = append(cmd.Environ(), "WAMP_ROUTER=", "WAMP=", "GOWORK=off", "GOFLAGS=-buildvcs=false "+os.Getenv("GOFLAGS"))
	// The tests run as under a plain go test, regardless of this run's level and seeds. GOGC saves processor time.
	cmd.Env = append(cmd.Env, "TEST_LEVEL=", "TEST_SEED=", "TEST_SEEDS=", "GOGC=400")
	return cmd
}

// wholeSuite is the name under which a failure outside of any test is reported, such as a leaked goroutine.
const wholeSuite = "The suite"

// failures runs the tests, reruns those that failed, and returns the output of those that fail both times. The rerun is
// necessary because a released test that is flaky on a busy machine can no longer be fixed.
func (s *suite) failures(t *testing.T, run, skip string) map[string]string {
	s.link(t)
	failed := s.run(t, run, skip)
	if len(failed) == 0 {
		return nil
	}
	tests := slices.Sorted(maps.Keys(failed))
	t.Logf("running again: %s", strings.Join(tests, " "))
	if _, whole := failed[wholeSuite]; !whole {
		run = exactly(tests)
	}
	return s.run(t, run, skip)
}

func (s *suite) run(t *testing.T, run, skip string) map[string]string {
	out, err := s.command(t, "go", "tool", "test2json", s.program, "-test.v=test2json", "-test.timeout=1h", "-test.run="+run, "-test.skip="+skip).Output()
	failed, passed := readResults(t, out)
	t.Logf("%d tests and subtests passed", passed)
	if err != nil && len(failed) == 0 {
		t.Fatalf("running the tests: %v\n%s", err, out)
	}
	return failed
}

// readResults returns the output of the innermost tests that failed in the output of test2json, and how many passed.
func readResults(t *testing.T, events []byte) (failed map[string]string, passed int) {
	output := map[string]string{}
	failed = map[string]string{}
	suiteFailed := false
	crashed := false
	for line := range bytes.Lines(events) {
		var event struct{ Action, Test, Output string }
		must.Succeed(t, json.Unmarshal(line, &event))
		switch {
		case event.Action == "output":
			output[event.Test] += event.Output
			crashed = crashed || strings.HasPrefix(event.Output, "panic: ") || strings.HasPrefix(event.Output, "fatal error: ")
		case event.Test == "":
			suiteFailed = suiteFailed || event.Action == "fail"
		case event.Action == "pass":
			passed++
		case event.Action == "fail":
			failed[event.Test] = ""
		}
	}
	for _, test := range slices.Collect(maps.Keys(failed)) {
		for i, c := range test {
			if c == '/' {
				delete(failed, test[:i])
			}
		}
	}
	for test := range failed {
		failed[test] = excerpt(output[test])
	}
	// Report a crash as a failure of the whole suite, because it keeps the remaining tests from running.
	if crashed || suiteFailed && len(failed) == 0 {
		failed[wholeSuite] = excerpt(output[""]) + panicIn(output)
	}
	return failed, passed
}

// maxOutput is how many bytes are shown of a test's output.
const maxOutput = 3000

// excerpt returns the start and the end of a long output. The failure may be at either.
func excerpt(text string) string {
	if len(text) <= maxOutput {
		return text
	}
	return text[:maxOutput/2] + "\n...\n" + text[len(text)-maxOutput/2:]
}

func panicIn(output map[string]string) string {
	for test, text := range output {
		if _, trace, ok := strings.Cut(text, "panic: "); ok {
			return test + " panicked: " + trace[:min(len(trace), maxOutput)]
		}
	}
	return ""
}

func TestSuiteReportsWhatIsNotListed(t *testing.T) {
	// This test is too slow for LEVEL=short, because go tool test2json recompiles the runtime.
	testrun.Need(t, testrun.Gate)
	dir := t.TempDir()
	const header = "package a\nimport \"testing\"\n"
	for file, content := range map[string]string{
		"go.mod": "module a\n",
		"a_test.go": header + `func TestPasses(t *testing.T) {}
func TestFails(t *testing.T) {
	t.Run("listed (a)", func(t *testing.T) { t.Fail() })
	t.Run("other", func(t *testing.T) { t.Error("the cause") })
}`,
		"gone_test.go":      header + "func helper(t *testing.T) { removedFunction() }",
		"dependent_test.go": header + "func TestDependent(t *testing.T) { helper(t) }",
	} {
		write(t, dir, file, []byte(content), 0o644)
	}
	corrections := []correction{{"a", "TestFails/listed_(a)"}, {"b", "TestFails"}, {"a", "gone_test.go"}, {"b", "dependent_test.go"}}
	s := compile(t, dir)
	files := unlisted(corrections, "a", s.leftOut)
	if len(files) != 1 || !strings.Contains(files["dependent_test.go"], "undefined: helper") {
		t.Errorf("unlisted() = %q, want only dependent_test.go with its compiler error", files)
	}
	failed := s.failures(t, "", skipped(corrections, "a"))
	if len(failed) != 1 || !strings.Contains(failed["TestFails/other"], "the cause") {
		t.Errorf("failures() = %q, want only TestFails/other with its output", failed)
	}
}
