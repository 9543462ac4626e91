package docs

import (
	"os"
	"strings"
	"testing"
)

// Each redirect of the site leads to an existing page or heading, and hides none. MkDocs checks links, but not redirects.
func TestRedirectsLeadToHeadings(t *testing.T) {
	t.Parallel()
	exists := func(link string) bool {
		page, anchor, _ := strings.Cut(link, "#")
		text, err := os.ReadFile(page)
		return err == nil && (anchor == "" || anchors(string(text))[anchor])
	}
	for line := range strings.Lines(read(t, "../hack/site/moved.tsv")) {
		from, to, _ := strings.Cut(strings.TrimSpace(line), "\t")
		if !exists(to) {
			t.Errorf("%s redirects to %q, which does not exist", from, to)
		}
		if exists(from) {
			t.Errorf("%s exists, and its redirect would hide it", from)
		}
		if page, _, ok := strings.Cut(from, "#"); ok && !exists(page) {
			t.Errorf("%s has no page that could redirect it", from)
		}
	}
}
