package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

func writeFiles(t *testing.T, root string, files map[string]string) {
	t.Helper()
	for name, content := range files {
		path := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func wantTexts(t *testing.T, report string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(report, text) {
			t.Errorf("the report lacks %q:\n%s", text, report)
		}
	}
}

// The summary is made from the output of the real go test, for each way in which a package can fail.
func TestSummaryShowsAssertionsAndCommands(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	root := t.TempDir()
	const header = "package p\nimport \"testing\"\n"
	writeFiles(t, root, map[string]string{
		"go.mod": "module " + module + "\n",
		"a/a_test.go": header + `func TestPasses(t *testing.T) { t.Log("log of a passed test") }
			func TestFails(t *testing.T) { t.Run("row", func(t *testing.T) { t.Error("sum = 3, want 4") }) }
			func TestSlow(t *testing.T) { t.Skip("needs LEVEL=gate") }
			func TestIPv6(t *testing.T) { t.Skip("no ::1") }`,
		"broken/a_test.go":    header + "func TestBroken(t *testing.T) { missing() }",
		"crash/a_test.go":     header + `func TestCrash(t *testing.T) { go panic("the crash"); select {} }`,
		"test/docs/a_test.go": header + `func TestMain(m *testing.M) { m.Run(); panic("leaked goroutine") }`,
	})
	command := exec.CommandContext(t.Context(), "go", "test", "-json", "-vet=off", "./...")
	command.Dir = root
	output, _ := command.Output()
	var report strings.Builder
	summarize(&report, parseResults(output), "LEVEL=short")
	wantTexts(t, report.String(),
		"FAIL a TestFails\n    TestFails/row:\n", "sum = 3, want 4\n    to repeat: make test PKG=./a RUN='^TestFails$' LEVEL=short\n",
		"undefined: missing\n    to repeat: make test PKG=./broken LEVEL=short\n",
		"panic: the crash", "panic: leaked goroutine", "make test-docs PKG=./test/docs LEVEL=short\n",
		"1 tests passed, 5 failed, 2 skipped.\nOf those skipped, 1 are slow, and run with LEVEL=gate or LEVEL=long; 1 need")
	if strings.Contains(report.String(), "log of a passed test") {
		t.Errorf("the report has the log of a passed test:\n%s", report.String())
	}
}

func TestChangedTests(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		testrun.Missing(t, err)
	}
	repo := t.TempDir()
	writeFiles(t, repo, map[string]string{
		"a/one_test.go": "package a\nfunc TestEdited() { f(1) }\nfunc TestCommented() { f(1, 2) }\nfunc TestMoved() {}\n",
		"a/old_test.go": "package a\nfunc TestDeleted() {}\n",
		"b/one_test.go": "package b\nfunc TestUntouched() {}\n",
	})
	for _, args := range [][]string{{"init"}, {"add", "."}, {"-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false", "commit", "-m", "release"}} {
		if _, err := git(repo, args...); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Remove(filepath.Join(repo, "a/old_test.go")); err != nil {
		t.Fatal(err)
	}
	writeFiles(t, repo, map[string]string{
		"a/one_test.go":          "package a\nfunc TestEdited() { f(2) }\nfunc TestCommented() {\n// Why.\nf(1,\n2,\n)\n}\n",
		"a/two_test.go":          "package a\nfunc TestMoved() {}\nfunc TestAdded() {}\nfunc TestMain() {}\nfunc helper() {}\n",
		"a/testdata/one_test.go": "not Go",
	})
	got, err := changedTests(repo, "HEAD")
	want := []test{{dir: "a", name: "TestAdded", isNew: true}, {dir: "a", name: "TestEdited"}}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("changedTests = %v, %v, want %v", got, err, want)
	}
}

// fakeRunner returns a runner whose tests take the given times, and whose TestFlaky fails in every tenth run.
func fakeRunner(durations map[string]time.Duration) runner {
	flakyRuns := 0
	return func(tests []test, count int) (results []result) {
		for range count {
			for _, t := range tests {
				<-time.After(durations[t.name])
				r := result{dir: t.dir, test: t.name, outcome: passed, elapsed: durations[t.name]}
				if t.name == "TestFlaky" {
					flakyRuns++
				}
				if t.name == "TestFlaky" && flakyRuns%10 == 0 {
					r.outcome = failed
					r.output = "    the assertion\n"
				}
				results = append(results, r)
			}
		}
		return results
	}
}

func TestRepeatNamesTheShareOfFailedRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tests := []test{{"a", "TestFlaky", true}, {"a", "TestSlow", true}, {"b", "TestSteady", false}}
		var report strings.Builder
		r := &repeater{count: 30, out: &report, run: fakeRunner(map[string]time.Duration{"TestSlow": time.Minute})}
		r.repeatAll(batches(tests, 1))
		if err := r.report(tests); !errors.Is(err, errTestsFailed) {
			t.Errorf("report returned %v, want %v", err, errTestsFailed)
		}
		wantTexts(t, report.String(), "FAIL a TestFlaky: 3 of 30 runs (10 %)\n    the assertion\n    to repeat: make test PKG=./a RUN='^TestFlaky$'",
			"Of 2 new tests, 1 ran 30 times, 1 less often, and 0 were left out.",
			"Of 1 changed tests, 1 ran 30 times, 0 less often, and 0 were left out.")
	})
}

func TestRepeatKeepsItsTimeLimitAndBeginsWithNewTests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var tests []test
		for i := range 100 {
			tests = append(tests, test{dir: fmt.Sprint("p", i), name: "TestSteady", isNew: i >= 97})
		}
		var report strings.Builder
		r := &repeater{count: 30, deadline: time.Now().Add(70 * time.Second), out: &report}
		r.run = fakeRunner(map[string]time.Duration{"TestSteady": time.Second})
		r.repeatAll(batches(tests, 1))
		if late := time.Since(r.deadline); late > 0 {
			t.Errorf("the runs ended %v after the deadline, want none", late)
		}
		if err := r.report(tests); err != nil {
			t.Errorf("report returned %v, want no error", err)
		}
		wantTexts(t, report.String(), "Of 3 new tests, 3 ran 30 times", "Of 97 changed tests, 3 ran 30 times, 3 less often, and 91 were left out.")
	})
}
