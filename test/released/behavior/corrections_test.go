package behavior

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/test/released/previous"
)

// correction names a released test that is skipped because it expects behavior that has since been corrected. test may also
// name a subtest, or a file that no longer compiles.
type correction struct{ suite, test string }

func (c correction) isFile() bool { return strings.HasSuffix(c.test, "_test.go") }

// unlisted returns the files that were left out of a suite although no correction names them, with the compiler's message.
func unlisted(corrections []correction, suite string, leftOut map[string]string) map[string]string {
	files := maps.Clone(leftOut)
	for _, c := range corrections {
		if c.suite == suite {
			delete(files, c.test)
		}
	}
	return files
}

func correctionsFile(r previous.Release) string { return filepath.Join("testdata", "v"+r.Tag+".txt") }

// correctionLine matches a line of a corrections file: "SUITE TEST: The wrong result." or "SUITE FILE: Why it is left out."
var correctionLine = regexp.MustCompile(`^(\S+) (Test\S+|\w+_test\.go): \S.*\.$`)

func readCorrections(t *testing.T, r previous.Release) (all []correction) {
	content, err := os.ReadFile(correctionsFile(r))
	must.Succeed(t, err)
	for line := range strings.Lines(string(content)) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		found := correctionLine.FindStringSubmatch(line)
		if found == nil {
			t.Fatalf(`%s: %q does not have the form "SUITE TEST: The wrong result."`, correctionsFile(r), line)
		}
		all = append(all, correction{suite: found[1], test: found[2]})
	}
	return all
}

// skipped returns the value of -test.skip for a suite.
func skipped(corrections []correction, suite string) string {
	var tests []string
	for _, c := range corrections {
		if c.suite == suite && !c.isFile() {
			tests = append(tests, c.test)
		}
	}
	return exactly(tests)
}

// exactly returns an expression for -test.run or -test.skip that matches some tests or subtests.
func exactly(tests []string) string {
	var alternatives []string
	for _, test := range tests {
		alternatives = append(alternatives, "^"+strings.ReplaceAll(regexp.QuoteMeta(test), "/", "$/^")+"$")
	}
	return strings.Join(alternatives, "|")
}
