package docs

import (
	"fmt"
	"go/ast"
	"io/fs"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// reasonSections are the parts of conditions.md. The comment of a reason's constant has a list item for each use, which begins with
// a label and one of its conditions, as in "WampCluster Stalled: …".
var reasonSections = []struct {
	heading, label string
	conditions     []string
}{
	{"WampCluster", "WampCluster", []string{
		"Ready", "Stalled", "Available", "Progressing", "Programmed", "Consistent", "Redundant", "ResourcesSufficient",
	}},
	{"WampRealm, WampProcedure and WampService", "Resource", []string{
		"Ready", "Stalled", "Accepted", "ResolvedRefs", "Programmed", "Available", "Redundant",
	}},
	{"The readiness gate of a pod", "Pod gate", []string{""}},
	{"Kubernetes events", "Event", []string{""}},
}

var reasonName = regexp.MustCompile(`^[Rr]eason[A-Z]`)

type stringConstant struct{ name, value, comment string }

// stringConstants returns the constants of a Go file whose value is a string literal.
func stringConstants(t *testing.T, file string) []stringConstant {
	t.Helper()
	var constants []stringConstant
	for _, spec := range declarations(t, file) {
		value, ok := spec.(*ast.ValueSpec)
		if !ok || len(value.Values) != 1 {
			continue
		}
		if literal, ok := value.Values[0].(*ast.BasicLit); ok && strings.HasPrefix(literal.Value, `"`) {
			constants = append(constants, stringConstant{value.Names[0].Name, strings.Trim(literal.Value, `"`), value.Doc.Text()})
		}
	}
	return constants
}

// reasonRows returns the table rows of the operator's reasons, by their use. It fails the test for a reason without a use.
func reasonRows(t *testing.T) map[string][]string {
	t.Helper()
	rows := map[string][]string{}
	uses := map[string]int{}
	err := filepath.WalkDir("../controllers", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		for _, constant := range stringConstants(t, path) {
			if !reasonName.MatchString(constant.name) {
				continue
			}
			items := strings.Split(constant.comment, "\n  - ")[1:]
			uses[constant.value] += len(items)
			for _, item := range items {
				use, meaning, _ := strings.Cut(item, ": ")
				rows[use] = append(rows[use], fmt.Sprintf("| `%s` | %s |\n", constant.value, cell(meaning)))
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for reason, count := range uses {
		if count == 0 {
			t.Errorf("no comment lists the uses of the reason %s", reason)
		}
	}
	return rows
}

// conditionsPage returns the reasons of conditions, Kubernetes events and problems.
func conditionsPage(t *testing.T) string {
	t.Helper()
	page := newPage("the comments of the reasons in controllers and internal/view", "Conditions, events and problems",
		"[Troubleshooting](troubleshooting.md#a-resource-has-no-effect) shows how to read them.")
	page.WriteString("\n| condition | meaning |\n|---|---|\n")
	for _, constant := range stringConstants(t, "../api/v1alpha1/conditions.go") {
		if meaning, ok := strings.CutPrefix(constant.comment, "Condition"+constant.value+" "); ok {
			fmt.Fprintf(page, "| `%s` | %s |\n", constant.value, cell(meaning))
		}
	}

	rows := reasonRows(t)
	for _, section := range reasonSections {
		fmt.Fprintf(page, "\n## %s\n", section.heading)
		for _, condition := range section.conditions {
			use := strings.TrimSpace(section.label + " " + condition)
			if len(rows[use]) == 0 {
				t.Errorf("no reason has the use %q", use)
			}
			if condition != "" {
				fmt.Fprintf(page, "\n### %s\n", condition)
			}
			slices.Sort(rows[use])
			page.WriteString("\n| reason | meaning, and what to do |\n|---|---|\n" + strings.Join(rows[use], ""))
			delete(rows, use)
		}
	}
	if len(rows) > 0 {
		t.Errorf("comments name the unknown uses %q", slices.Sorted(maps.Keys(rows)))
	}

	page.WriteString("\n## Problems\n\n| reason | meaning |\n|---|---|\n")
	for _, constant := range stringConstants(t, "../internal/view/problem.go") {
		if constant.name != constant.value {
			continue
		}
		meaning, ok := strings.CutPrefix(cell(constant.comment), constant.name+" means that ")
		if !ok {
			t.Errorf("the comment of the problem %s does not begin with its name and \"means that\"", constant.name)
		}
		fmt.Fprintf(page, "| `%s` | %s |\n", constant.value, meaning)
	}
	return page.String()
}
