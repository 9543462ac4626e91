package programs

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"go.uber.org/goleak"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/test/released/previous"
)

// repository is the root of the repository.
const repository = "../../.."

func TestMain(m *testing.M) {
	testrun.Parallel(4)
	goleak.VerifyTestMain(m)
}

// product holds the programs and client packages that a scenario runs with, from the current source or from a release.
type product struct {
	// router and wamp are the paths of the wamp-router and wamp binaries.
	router, wamp string
	// source is the absolute path of the folder that has clients/.
	source string
	// released is true for an earlier release, and false for the current source.
	released bool
}

// scenario describes an ordinary use of an earlier release, and the outcome that its user observes.
type scenario struct {
	// release is the tag of the release that the scenario comes from.
	release string
	// documents holds manifests to serve in addition to the default open realm. realm holds additional YAML fields for that
	// realm's spec.
	documents, realm string
	// mixed adds a second router that always runs the earlier release.
	mixed bool
	// peers is the number of additional routers, which run the same version as the first router.
	peers int
	// remedy holds extra realm fields that make the current source behave like the release. They are not passed to the release.
	remedy string
	// remedyDocuments replaces documents in the run with the current source, if the setting that restores the release's
	// behavior is not a realm field.
	remedyDocuments string
	// long restricts the scenario to LEVEL=long.
	long bool
	// run runs the scenario and returns the behavior that a user observes, which must equal outcome.
	run     func(*fixture) string
	outcome string
	// wrongOutcome is the release's outcome, if the current source deliberately behaves differently.
	wrongOutcome string
}

// releasesWithRemedies lists the only releases whose scenarios may need a changed setting, because their behavior conflicts
// with a later release's. Do not add to this list.
var releasesWithRemedies = []string{"0.6.0", "0.7.0"}

// releasesInTheGate lists the first release that has scenarios, and the previous release. The scenarios of the others run only
// at LEVEL=long, because the programs of each release have to be compiled.
var releasesInTheGate = []string{"0.5.0", previous.Tag}

// compare runs a scenario with the current source and, as a control, with the scenario's release. It checks both outcomes.
func compare(t *testing.T, s scenario) {
	if s.remedy+s.remedyDocuments != "" && !slices.Contains(releasesWithRemedies, s.release) {
		t.Fatalf("a program of %s needs a remedy, so the change has to be opt-in", s.release)
	}
	testrun.Need(t, testrun.Gate)
	if s.long || !slices.Contains(releasesInTheGate, s.release) {
		testrun.Need(t, testrun.Long)
	}
	bin := os.Getenv("TEST_BIN")
	if bin == "" {
		testrun.Missing(t, "TEST_BIN does not name the folder with wamp-router and wamp; make test-released sets it")
	}
	t.Parallel()
	t.Run("today", func(t *testing.T) {
		t.Parallel()
		today := product{router: filepath.Join(bin, "wamp-router"), wamp: filepath.Join(bin, "wamp"), source: absolute(t, repository)}
		got := s.run(newFixture(t, today, s))
		if got != s.outcome {
			t.Errorf("a program of %s behaves differently:\n got %s\nwant %s", s.release, got, s.outcome)
		}
	})
	t.Run(s.release, func(t *testing.T) {
		t.Parallel()
		got := s.run(newFixture(t, productOf(t, s.release), s))
		if want := cmp.Or(s.wrongOutcome, s.outcome); got != want {
			t.Errorf("the scenario does not describe its own release:\n got %s\nwant %s", got, want)
		}
	})
}

// productOf returns the binaries and client packages of a release, and builds them unless they are cached.
func productOf(t *testing.T, tag string) product {
	release, err := previous.Find(tag)
	must.Succeed(t, err)
	p := product{released: true}
	p.router, err = release.Program(t.Context(), repository, "wamp-router")
	must.Succeed(t, err)
	p.wamp, err = release.Program(t.Context(), repository, "wamp")
	must.Succeed(t, err)
	p.source, err = release.Checkout(t.Context(), repository)
	must.Succeed(t, err)
	return p
}

func absolute(t *testing.T, path string) string {
	found, err := filepath.Abs(path)
	must.Succeed(t, err)
	return found
}
