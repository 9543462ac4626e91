package docs

import (
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	// endOfAdvice splits text into paragraphs, list items, table rows and commands. It consumes a command's program name,
	// but not its subcommand.
	endOfAdvice = regexp.MustCompile(`\n\s*\n|\n\s*(?:- |\d+\. |\|)|\n +(?:helm|kubectl|make)\b`)
	// passesValues matches advice that passes values to Helm, either as a flag or in prose such as "with the value a.b=c".
	passesValues = regexp.MustCompile("(?s)--set(?:-\\w+)?[ =]|--values[ =]|(?:^|helm)\\supgrade\\b.*(?: -f |values?\\s+`?[\\w.]+=)")
	// replacesValues matches the Helm flags that replace all values with those of a file.
	replacesValues = regexp.MustCompile(`--reset-values --values \S+`)
	passesFile     = regexp.MustCompile(`--values[ =]| -f `)
	firstInstall   = regexp.MustCompile(`(?:^|helm)\s(?:install|template)\b`)
)

// adviceThatDropsValues returns the passages of a text that make Helm forget the values of an installed release,
// or the deletions from its values file.
func adviceThatDropsValues(text string) []string {
	return slices.DeleteFunc(endOfAdvice.Split(text, -1), func(advice string) bool {
		advice = replacesValues.ReplaceAllString(advice, "")
		reuses := strings.Contains(advice, "--reset-then-reuse-values")
		if strings.Contains(advice, "--reset-values") || reuses && passesFile.MatchString(advice) {
			return false
		}
		onlyInstalls := firstInstall.MatchString(advice) && !strings.Contains(advice, "upgrade")
		return onlyInstalls || !passesValues.MatchString(advice) || reuses
	})
}

func TestAdviceThatDropsValuesIsRecognized(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int{
		"Add `--set a=b` to `helm upgrade`.":                                                          1,
		"To run only one, pass `--set replicas=1`.":                                                   1,
		"Run\n`helm upgrade` with the chart value `a.b=c`.":                                           1,
		"helm upgrade x . --reset-then-reuse-values -f own.yaml":                                      1,
		"helm upgrade x . --values own.yaml --reset-then-reuse-values":                                1,
		"helm upgrade x . --reset-values --values own.yaml":                                           0,
		"Use the released images with --reset-values":                                                 1,
		"Run:\n\n    helm upgrade x . \\\n      -f own.yaml":                                          1,
		"Run:\n\n    helm upgrade x . --reset-then-reuse-values\n    helm upgrade y . --set-json a=1": 1,
		"Run:\n\n    helm upgrade x . --reset-then-reuse-values \\\n      --set a=b":                  0,
		"Run:\n\n    helm upgrade x .\n    kubectl apply -f a.yaml\n    helm install y . --set a=b":   0,
	} {
		if got := adviceThatDropsValues(text); len(got) != want {
			t.Errorf("%q has the harmful passages %q, want %d", text, got, want)
		}
	}
}

// Each Helm upgrade that the repository prints keeps the installed values. By default, an upgrade that passes one value drops all
// others.
func TestPrintedUpgradesKeepValues(t *testing.T) {
	t.Parallel()
	skipped := []string{"bin", "dist", "node_modules", "testdata"}
	kinds := []string{".md", ".txt", ".tpl", ".tmpl", ".gotmpl", ".yaml", ".go"}
	upgrades := 0
	err := filepath.WalkDir("..", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || path == ".." {
			return err
		}
		if entry.IsDir() && (slices.Contains(skipped, entry.Name()) || strings.HasPrefix(entry.Name(), ".")) {
			return filepath.SkipDir
		}
		if entry.IsDir() || !slices.Contains(kinds, filepath.Ext(path)) || strings.HasSuffix(path, "_test.go") {
			return nil
		}
		text := read(t, path)
		mentions := func(word string) bool { return strings.Contains(text, word) }
		if !slices.ContainsFunc([]string{"helm", "--set", "-values"}, mentions) {
			return nil
		}
		upgrades += strings.Count(text, "helm upgrade")
		for _, advice := range adviceThatDropsValues(text) {
			t.Errorf("%s drops values or deletions; use --reset-then-reuse-values, or --reset-values --values for a file:\n%s", path, advice)
		}
		return nil
	})
	if err != nil || upgrades == 0 {
		t.Fatalf("found %d helm upgrade commands (error: %v), want at least one", upgrades, err)
	}
}
