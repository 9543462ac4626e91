package docs

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The code of these pages is taken from programs that make interop, make test-clients and make guarantees run.
func TestCodeIsAnExcerptOfTheExamples(t *testing.T) {
	read := func(file string) string {
		content, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		return string(content)
	}
	var sources strings.Builder
	for _, pattern := range []string{
		"../examples/*.sh", "../examples/*/*.py", "../examples/*/*.js", "../examples/*/*.html", "../examples/go/*/*.go",
		"../examples/shop/orders/*.py", "../test/contract/testdata/described/*.mts", "../clients/python/tests/test_traces.py",
		"../test/contract/testdata/database/*.py", "../clients/python/tests/starting.py",
		"../test/chaos/ledger/*.py", "../test/contract/testdata/fastapi/*.py", "../test/contract/testdata/typescript/*.mts",
	} {
		files, _ := filepath.Glob(pattern)
		for _, file := range files {
			sources.WriteString(withoutIndentation(read(file)))
		}
	}
	block := regexp.MustCompile("(?s)```(?:python|js|ts|go|sh)\n(.*?)```")
	for _, page := range []string{"clients.md", "testing.md"} {
		blocks := block.FindAllStringSubmatch(read(page), -1)
		if len(blocks) == 0 {
			t.Errorf("%s has no code", page)
		}
		for _, found := range blocks {
			if !strings.Contains(sources.String(), withoutIndentation(found[1])) {
				t.Errorf("%s has code that is in no example:\n%s", page, found[1])
			}
		}
	}
}

// Users copy the job that handles each event once, so each language's tests run it as printed.
func TestRecipeForEventsIsTested(t *testing.T) {
	for _, recipe := range []struct{ page, language, source string }{
		{"events.md", "python", "../examples/shop/orders/orders.py"},
		{"events.md", "js", "../clients/javascript/test/recipe.test.js"},
		{"go-client.md", "go", "../router/client/clienttest/recipe_test.go"},
	} {
		block := regexp.MustCompile("```" + recipe.language + "\n([^`]*service\\.[eE]vents\\([^`]*)```")
		found := block.FindStringSubmatch(read(t, recipe.page))
		if found == nil || !strings.Contains(withoutIndentation(read(t, recipe.source)), withoutIndentation(found[1])) {
			t.Errorf("%s does not print the job of %s", recipe.page, recipe.source)
		}
	}
}

func withoutIndentation(code string) string { return strings.Join(strings.Fields(code), " ") }
