package docs

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	inText = regexp.MustCompile("`(Test[A-Za-z0-9_]+)`")
	inCode = regexp.MustCompile(`(?m)^func (Test[A-Za-z0-9_]+)\(`)
)

// Every test that conformance.md names has to exist.
func TestWampNamesTestsThatExist(t *testing.T) {
	text, err := os.ReadFile("../test/conformance.md")
	if err != nil {
		t.Fatal(err)
	}
	there := tests(t, "..", "router", "test")
	named := inText.FindAllStringSubmatch(string(text), -1)
	if len(named) < 50 {
		t.Errorf("conformance.md names %d tests; has its form changed?", len(named))
	}
	for _, name := range named {
		if !there[name[1]] {
			t.Errorf("conformance.md names %s, and there is no such test in router/ or test/", name[1])
		}
	}
}

// Pages for users name no tests, except in the command that measures a figure.
func TestPagesForUsersNameNoTests(t *testing.T) {
	t.Parallel()
	pages, err := filepath.Glob("*.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range append(pages, "../README.md") {
		if page == "architecture.md" {
			continue
		}
		if name := inText.FindString(read(t, page)); name != "" {
			t.Errorf("%s names %s; test names belong in test/conformance.md", page, name)
		}
	}
}

// tests returns the names of the test functions in the folders below root.
func tests(t *testing.T, root string, folders ...string) map[string]bool {
	found := map[string]bool{}
	for _, folder := range folders {
		err := filepath.WalkDir(filepath.Join(root, folder), func(path string, d fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case d.IsDir() && d.Name() == "node_modules":
				return filepath.SkipDir
			case !strings.HasSuffix(path, "_test.go"):
				return nil
			}
			content, err := os.ReadFile(path)
			for _, name := range inCode.FindAllSubmatch(content, -1) {
				found[string(name[1])] = true
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return found
}
