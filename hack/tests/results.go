package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"time"
)

const module = "github.com/wamp-operator/wamp-operator"

// The outcomes of a test, in the words of go test -json.
const (
	passed  = "pass"
	failed  = "fail"
	skipped = "skip"
)

// result is the outcome of one run of a test or subtest.
type result struct {
	// dir is the package's directory, relative to the repository.
	dir string
	// test is empty for a package that failed outside its tests, as by a compile error or a leaked goroutine.
	test    string
	outcome string
	elapsed time.Duration
	// output has the test's log. For a failed test, it also has the logs of its failed subtests.
	output string
}

func (r result) isSubtest() bool { return strings.Contains(r.test, "/") }

// event is a line of go test -json.
type event struct {
	Action, Package, Test, Output string
	ImportPath, FailedBuild       string
	Elapsed                       float64
}

// framing matches the lines that go test prints about the start and the end of a test.
var framing = regexp.MustCompile(`^\s*(=== (RUN|PAUSE|CONT|NAME) |--- (PASS|FAIL|SKIP): |(PASS|FAIL)\s*$|FAIL\t)`)

// parseResults returns the results in the output of go test -json. It ignores lines that are not JSON.
func parseResults(output []byte) []result {
	type key struct{ pkg, test string }
	logs := map[key]string{}
	running := map[key]bool{}
	hasFailedTest := map[string]bool{}
	var results []result
	for line := range bytes.Lines(output) {
		var e event
		if json.Unmarshal(line, &e) != nil {
			continue
		}
		k := key{e.Package, e.Test}
		switch e.Action {
		case "build-output":
			logs[key{pkg: e.ImportPath}] += e.Output
		case "run":
			running[k] = true
		case "output":
			if !framing.MatchString(e.Output) {
				logs[k] += e.Output
			}
		case passed, failed, skipped:
			r := result{dir: strings.TrimPrefix(e.Package, module+"/"), test: e.Test, outcome: e.Action, output: logs[k]}
			r.elapsed = time.Duration(e.Elapsed * float64(time.Second))
			delete(logs, k)
			delete(running, k)
			if e.Test != "" {
				results = append(results, r)
				hasFailedTest[e.Package] = hasFailedTest[e.Package] || r.outcome == failed
				if r.outcome == failed && r.isSubtest() {
					parent, _, _ := strings.Cut(e.Test, "/")
					logs[key{e.Package, parent}] += labeled(e.Test, r.output)
				}
				continue
			}
			if r.outcome != failed {
				continue
			}
			// A crash or a timeout leaves tests without a result. Its message is in the log of one of them.
			var crashLog strings.Builder
			for test := range running {
				if test.pkg == e.Package && crash.MatchString(logs[test]) {
					crashLog.WriteString(labeled(test.test, logs[test]))
				}
			}
			if crashLog.String() != "" || !hasFailedTest[e.Package] {
				r.output = logs[key{pkg: e.FailedBuild}] + crashLog.String() + r.output
				results = append(results, r)
			}
		}
	}
	return results
}

var crash = regexp.MustCompile(`(?m)^(panic|fatal error): `)

// labeled returns a log below the name of its test, or "" if the log is empty.
func labeled(test, log string) string {
	if log == "" {
		return ""
	}
	return "    " + test + ":\n" + log
}

// maxLogLines is the number of lines that a report shows of a log.
const maxLogLines = 30

// describeFailure returns the log of a failed test or package, and the command that repeats it. variables are those that make got.
func describeFailure(r result, variables string) string {
	lines := strings.SplitAfter(r.output, "\n")
	if len(lines) > maxLogLines {
		// An assertion can stand at either end of a log.
		gap := fmt.Sprintf("    ... %d more lines\n", len(lines)-maxLogLines)
		lines = []string{strings.Join(lines[:maxLogLines/2], ""), gap, strings.Join(lines[len(lines)-maxLogLines/2:], "")}
	}
	command := "make " + makeTarget(r.dir) + " PKG=./" + r.dir
	if r.test != "" {
		command += " RUN='^" + r.test + "$'"
	}
	return strings.Join(lines, "") + "    to repeat: " + strings.TrimSpace(command+" "+variables) + "\n"
}

// makeTarget returns the target that runs the tests of a directory with the tools that they need.
func makeTarget(dir string) string {
	below, isSuite := strings.CutPrefix(dir, "test/")
	if !isSuite {
		return "test"
	}
	suite, _, _ := strings.Cut(below, "/")
	return "test-" + suite
}
