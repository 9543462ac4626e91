package released

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/test/released/previous"
)

// change is an incompatible difference from the previous release.
type change struct {
	// names lists the fields, values, flags or symbols that the change concerns. It is never empty.
	names []string
	// description says what is different.
	description string
}

func changeOf(name, format string, args ...any) change {
	return change{names: []string{name}, description: fmt.Sprintf(format, args...)}
}

func (c change) String() string {
	return fmt.Sprintf("`%s`: %s", strings.Join(c.names, "`, `"), c.description)
}

// currentNotes returns the part of the changelog that is newer than the previous release.
func currentNotes(t *testing.T) string {
	t.Helper()
	changelog, err := os.ReadFile(filepath.Join(root, "CHANGELOG.md"))
	must.Succeed(t, err)
	notes, found := notesSince(string(changelog), previous.Tag)
	if !found {
		t.Fatalf("CHANGELOG.md has no section %s below a newer one", previous.Tag)
	}
	return notes
}

// notesSince returns the sections above that of a release, without the changelog's introduction.
func notesSince(changelog, release string) (notes string, found bool) {
	newer, _, hasRelease := strings.Cut(changelog, "\n## "+release+"\n")
	_, notes, hasNewer := strings.Cut(newer, "\n## ")
	return notes, hasRelease && hasNewer
}

var codeSpan = regexp.MustCompile("`([^`]+)`")

// unannounced returns the changes with a name that the notes do not have as code. Other text may follow the name after a space,
// a colon, = or (, as in `spec.replicas: 3`.
func unannounced(changes []change, notes string) []change {
	var spans []string
	for _, span := range codeSpan.FindAllStringSubmatch(notes, -1) {
		spans = append(spans, strings.Join(strings.Fields(span[1]), " "))
	}
	isMissing := func(name string) bool {
		return !slices.ContainsFunc(spans, func(span string) bool {
			rest, begins := strings.CutPrefix(span, name)
			return begins && (rest == "" || strings.ContainsAny(rest[:1], " :=("))
		})
	}
	return slices.DeleteFunc(slices.Clone(changes), func(c change) bool { return !slices.ContainsFunc(c.names, isMissing) })
}

// expectAnnounced fails the test for each change that the changelog's current section does not name.
func expectAnnounced(t *testing.T, changes []change) {
	t.Helper()
	for _, c := range unannounced(changes, currentNotes(t)) {
		t.Errorf("%v\nRestore what %s had, or write an upgrade step with each name in backquotes into CHANGELOG.md.", c, previous.Tag)
	}
}

func TestChangeNeedsItsNamesInTheCurrentSection(t *testing.T) {
	rule := change{names: []string{"spec.replicas", "spec.tls"}}
	for name, test := range map[string]struct {
		intro, current, released string
		announced                bool
	}{
		"both names":               {current: "Set `spec.replicas` and `spec.tls`.", announced: true},
		"names with values":        {current: "Set `spec.replicas:\n  3` and `spec.tls={}`.", announced: true},
		"one of two names":         {current: "Set `spec.replicas`."},
		"a longer name":            {current: "Set `spec.replicas` and `spec.tlsSecret`."},
		"a field of the name":      {current: "Set `spec.replicas` and `spec.tls.secretName`."},
		"the end of another name":  {current: "Set `spec.replicas` and `cluster.spec.tls`."},
		"prose between other code": {current: "Set `spec.replicas`spec.tls`other`."},
		"an earlier section":       {released: "Set `spec.replicas` and `spec.tls`."},
		"the introduction":         {intro: "Set `spec.replicas` and `spec.tls`."},
	} {
		t.Run(name, func(t *testing.T) {
			changelog := fmt.Sprintf("# Changelog\n\n%s\n\n## 2.0.0\n\n%s\n\n## 1.0.0\n\n%s\n", test.intro, test.current, test.released)
			notes, found := notesSince(changelog, "1.0.0")
			if !found {
				t.Fatal("the changelog has no current section")
			}
			if left := unannounced([]change{rule}, notes); (len(left) == 0) != test.announced {
				t.Errorf("unannounced() = %v, want announced: %t", left, test.announced)
			}
		})
	}
}
