package docs

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// manualReference matches the path of a page, alone, in a relative path or in a URL of this repository. Its groups are the page
// and the anchor.
var manualReference = regexp.MustCompile(`(?:^|[^\w/]|\.\./|wamp-operator/(?:blob|tree)/[\w.]+/)docs/([\w-]+\.md)(?:#([\w-]+))?`)

// Each reference to the manual leads to an existing page and heading. That covers error messages, alerts, the chart's notes, help
// texts, the web UI, docstrings, comments and the issue templates.
func TestReferencesToTheManualLeadSomewhere(t *testing.T) {
	t.Parallel()
	// The data of earlier releases names their own pages, and the tests of the site's builder invent pages.
	skipped := []string{".git", ".venv", "bin", "dist", "node_modules", "../test/released/testdata", "../hack/site/site_test.go"}
	found := 0
	err := filepath.WalkDir("..", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		skip := slices.Contains(skipped, entry.Name()) || slices.Contains(skipped, filepath.ToSlash(path))
		if skip && entry.IsDir() {
			return fs.SkipDir
		}
		if skip || !entry.Type().IsRegular() {
			return nil
		}
		for line := range strings.Lines(read(t, path)) {
			if !strings.Contains(line, "docs/") {
				continue
			}
			for _, reference := range manualReference.FindAllStringSubmatch(line, -1) {
				found++
				checkReference(t, path, reference[1], reference[2])
			}
		}
		return nil
	})
	if err != nil || found < 100 {
		t.Fatalf("found %d references (error: %v), want at least 100", found, err)
	}
}

func checkReference(t *testing.T, file, page, anchor string) {
	t.Helper()
	text, err := os.ReadFile(page)
	switch {
	case err != nil:
		t.Errorf("%s refers to the page %s, which does not exist", file, page)
	case anchor != "" && !anchors(string(text))[anchor]:
		t.Errorf("%s refers to %s#%s, and there is no such heading", file, page, anchor)
	}
}
