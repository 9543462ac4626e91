package released

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/version"
)

// sharedModules are the entries of go.mod that programs with the Go client often use themselves, with their names in the changelog.
var sharedModules = map[string]string{
	"go":                           "Go",
	"go.opentelemetry.io/otel":     "OpenTelemetry",
	"go.opentelemetry.io/otel/sdk": "OpenTelemetry",
	"google.golang.org/grpc":       "gRPC",
	"k8s.io/api":                   "Kubernetes",
	"k8s.io/apimachinery":          "Kubernetes",
	"k8s.io/client-go":             "Kubernetes",
}

var requirement = regexp.MustCompile(`(?m)^\s*(\S+) v?(\d+\.\d+\S*)`)

// minimums returns the versions that a go.mod requires.
func minimums(goMod string) map[string]*version.Version {
	all := map[string]*version.Version{}
	for _, found := range requirement.FindAllStringSubmatch(goMod, -1) {
		all[found[1]] = version.MustParseGeneric(found[2])
	}
	return all
}

// unannouncedMinimums returns the raised versions of sharedModules that the notes do not name, such as "gRPC 1.85".
func unannouncedMinimums(oldGoMod, newGoMod, notes string) []string {
	old := minimums(oldGoMod)
	notes = strings.Join(strings.Fields(notes), " ")
	var missing []string
	for module, now := range minimums(newGoMod) {
		name, shared := sharedModules[module]
		if !shared || old[module] != nil && !now.GreaterThan(old[module]) {
			continue
		}
		mention := name + " " + strings.TrimSuffix(now.String(), ".0")
		if !strings.Contains(notes, mention) {
			missing = append(missing, mention)
		}
	}
	slices.Sort(missing)
	return slices.Compact(missing)
}

func TestUnannouncedMinimumsAreFound(t *testing.T) {
	const old = "go 1.26.0\n\tgoogle.golang.org/grpc v1.9.0\n\tk8s.io/api v0.37.0\n\tgo.opentelemetry.io/otel v1.44.0\n\texample.com/other v1.0.0\n"
	raised := strings.NewReplacer("1.26.0", "1.27.0", "1.9.0", "1.10.0", "0.37.0", "0.37.1", "v1.0.0", "v1.1.0").Replace(old)
	got := unannouncedMinimums(old, raised, "The client needs Go\n  1.27, and a newer gRPC.")
	if want := []string{"Kubernetes 0.37.1", "gRPC 1.10"}; !slices.Equal(got, want) {
		t.Errorf("unannouncedMinimums() = %q, want %q", got, want)
	}
}

// The changelog names each raised minimum version of a shared module. A program that updates the Go client gets these versions too, and
// may no longer compile or start.
func TestChangelogNamesRaisedMinimums(t *testing.T) {
	text := func(path ...string) string {
		content, err := os.ReadFile(filepath.Join(path...))
		if err != nil {
			t.Fatal(err)
		}
		return string(content)
	}
	for _, mention := range unannouncedMinimums(text(record, "go.mod.txt"), text(root, "go.mod"), currentNotes(t)) {
		t.Errorf("go.mod raises a minimum for users of the Go client: restore it, or write %q and the reason into CHANGELOG.md", mention)
	}
}
