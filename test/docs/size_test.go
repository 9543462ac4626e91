package docs

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"
)

const (
	maxPages = 35
	maxWords = 50_000
)

// generatedElsewhere lists the generated pages besides those of generators. make docs, make check-generated and
// test/manifests/monitoring check that they are current.
var generatedElsewhere = []string{"api.md", "javascript.md", "metrics.md", "python.md"}

var htmlComment = regexp.MustCompile(`(?s)<!--.*?-->`)

// countWords counts the runs of characters between white space that have a letter or a digit. Code, tables and diagrams count,
// and HTML comments do not.
func countWords(page string) int {
	words := 0
	for run := range strings.FieldsSeq(htmlComment.ReplaceAllString(page, "")) {
		if strings.ContainsFunc(run, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }) {
			words++
		}
	}
	return words
}

func TestWordsAreCounted(t *testing.T) {
	t.Parallel()
	const page = "# A title\n\n<!-- from a file -->\n```go\nx := 1\n```\n\n| [two words](a.md) | `3` |\n|---|---|\n"
	if got := countWords(page); got != 8 {
		t.Errorf("counted %d words, want 8", got)
	}
}

// The hand-written part of the manual stays short. It is the repository's README, and each page in docs that is not generated.
func TestManualIsShort(t *testing.T) {
	t.Parallel()
	pages, err := filepath.Glob("*.md")
	if err != nil {
		t.Fatal(err)
	}
	pages = slices.DeleteFunc(append(pages, "../README.md"), func(page string) bool {
		return generators[page] != nil || slices.Contains(generatedElsewhere, page)
	})
	words := 0
	for _, page := range pages {
		words += countWords(read(t, page))
	}
	t.Logf("%d hand-written pages have %d words", len(pages), words)
	if len(pages) > maxPages || words > maxWords {
		t.Errorf("the manual exceeds %d pages or %d words: merge pages, or leave something out", maxPages, maxWords)
	}
}
