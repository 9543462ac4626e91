package behavior

import (
	"flag"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/test/released/previous"
)

var (
	only   = flag.String("behavior.tests", "", "run only the tests of the releases that match this expression")
	commit = flag.String("behavior.commit", "", "test the product of this commit, and not that of the working tree")
)

// repository is the root of the repository.
const repository = "../../.."

// suitePatterns match the folders of a release that have black-box tests. The tests of the examples are in interop.
var suitePatterns = []string{
	"cmd/wamp", "cmd/wamp-router", "cmd/kubectl-wamp", "test/interop", "test/contract",
	"router/internal/conformance/*", "router/internal/testing/conformance/*",
}

// quickSuites lists the suites that need only Go, and together take less than a minute.
var quickSuites = []string{"wamp", "wamp-router", "failover", "goclient"}

func TestMain(m *testing.M) {
	testrun.Parallel(3)
	m.Run()
}

func TestEachReleaseHasCorrections(t *testing.T) {
	for _, r := range previous.Releases {
		readCorrections(t, r)
	}
}

func TestReleases(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	chosen := previous.Releases
	if !testrun.AtLeast(testrun.Long) {
		chosen = chosen[len(chosen)-1:]
	}
	for _, r := range chosen {
		t.Run("v"+r.Tag, func(t *testing.T) { testRelease(t, r) })
	}
}

func testRelease(t *testing.T, r previous.Release) {
	tree := newTree(t, r)
	corrections := readCorrections(t, r)
	for _, c := range corrections {
		if !tree.hasTest(t, c) {
			t.Errorf("%s lists %s %s, which the release does not have", correctionsFile(r), c.suite, c.test)
		}
	}
	for _, dir := range tree.suites {
		name := path.Base(dir)
		if !testrun.AtLeast(testrun.Long) && !slices.Contains(quickSuites, name) {
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := compile(t, tree.place(t, dir))
			for file, message := range unlisted(corrections, name, s.leftOut) {
				t.Errorf("%s does not compile. Restore what it needs, or list it in %s if that is internal: %s", file, correctionsFile(r), message)
			}
			for test, output := range s.failures(t, *only, skipped(corrections, name)) {
				t.Errorf("%s fails. Restore the behavior, or list the test in %s if it demands a wrong result:\n%s",
					test, correctionsFile(r), strings.TrimSpace(output))
			}
		})
	}
}
