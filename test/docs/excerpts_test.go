package docs

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// fenced matches a fenced code block. It captures the path of an optional <!-- from PATH --> line, the language and the code.
var fenced = regexp.MustCompile("(?ms)^(?: *<!-- from (\\S+) -->\n)? *```(\\w*)\n(.*?)^ *```$")

// quotation is a block of code in a page.
type quotation struct {
	// source is the quoted file's path in the repository, or "" if the block has no <!-- from PATH --> line.
	source   string
	language string
	code     string
}

func quotations(text string) []quotation {
	var blocks []quotation
	for _, found := range fenced.FindAllStringSubmatch(text, -1) {
		blocks = append(blocks, quotation{source: found[1], language: found[2], code: found[3]})
	}
	return blocks
}

// A block below <!-- from PATH --> is that file, or one contiguous part of it. Other suites run those files.
func TestCodeIsAnExcerptOfTheExamples(t *testing.T) {
	mark := regexp.MustCompile(`(?m)^ *<!-- *from\b`)
	for _, page := range allPages(t) {
		t.Run(strings.TrimPrefix(page, "../"), func(t *testing.T) {
			text := read(t, page)
			marked := slices.DeleteFunc(quotations(text), func(block quotation) bool { return block.source == "" })
			if len(marked) != len(mark.FindAllString(text, -1)) {
				t.Error("a from-mark is malformed, or is not on the line directly above a fence")
			}
			for _, block := range marked {
				source, err := os.ReadFile(filepath.Join("..", block.source))
				if err != nil {
					t.Error(err)
					continue
				}
				code := withoutIndentation(block.code)
				if code == "" || !strings.Contains(withoutIndentation(string(source)), code) {
					t.Errorf("%s does not contain:\n%s", block.source, block.code)
				}
			}
		})
	}
}

// Each program in a guide names the source file that it quotes, because readers copy these programs.
func TestCodeOfGuidesNamesItsFile(t *testing.T) {
	programs := []string{"python", "js", "javascript", "jsx", "ts", "typescript", "go", "html", "sh"}
	for _, page := range guides(t) {
		t.Run(page, func(t *testing.T) {
			for _, block := range quotations(read(t, page)) {
				if block.source == "" && slices.Contains(programs, block.language) {
					t.Errorf("this block lacks <!-- from PATH --> above its fence:\n%s", block.code)
				}
			}
		})
	}
}

// guides returns the pages that docs/README.md lists before its heading "Reference".
func guides(t *testing.T) []string {
	t.Helper()
	contents, _, found := strings.Cut(read(t, "README.md"), "\n## Reference")
	var pages []string
	for _, firstColumn := range regexp.MustCompile(`(?m)^\|[^|]*`).FindAllString(contents, -1) {
		for _, target := range link.FindAllStringSubmatch(firstColumn, -1) {
			if !strings.Contains(target[1], "/") {
				pages = append(pages, target[1])
			}
		}
	}
	if !found || len(pages) == 0 {
		t.Fatal(`docs/README.md has no tables of guides that are followed by a heading "Reference"`)
	}
	return pages
}

// The manual quotes the job that handles each event once from tested code in each language, because users copy it.
func TestRecipeForEventsIsTested(t *testing.T) {
	readsEvents := regexp.MustCompile(`service\.[eE]vents\(`)
	quoted := map[string]bool{}
	for _, page := range allPages(t) {
		for _, block := range quotations(read(t, page)) {
			if readsEvents.MatchString(block.code) {
				quoted[block.source] = true
			}
		}
	}
	for _, source := range []string{
		"examples/shop/orders/orders.py",
		"clients/javascript/test/recipe.test.js",
		"router/client/clienttest/recipe_test.go",
	} {
		if !quoted[source] {
			t.Errorf("no page quotes the job of %s below a from-mark", source)
		}
	}
}

func withoutIndentation(code string) string { return strings.Join(strings.Fields(code), " ") }
