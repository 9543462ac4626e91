package main

import (
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

const (
	homePage = "README.md"
	// indexPage lists the pages. Its headings are the parts of the manual and the groups within them, and the first column
	// of its tables links to the pages.
	indexPage = "docs/README.md"
	// referencePart is the start of the index page's heading at which the guides end and the reference begins.
	referencePart = "Reference"
)

// pageLink matches a link. Its groups are the text and the target without its anchor.
var pageLink = regexp.MustCompile(`\[([^\]]+)\]\(([^)\s#]+)`)

// page is an entry of the navigation.
type page struct {
	path  string // relative to the repository's root
	label string
	part  string
	group string // the subheading in the index page, or ""
	guide bool
}

// readContents returns the pages that the index page lists, in its order.
func readContents(repository fs.FS) ([]page, error) {
	index, err := fs.ReadFile(repository, indexPage)
	if err != nil {
		return nil, err
	}
	var pages []page
	next := page{guide: true}
	for line := range strings.Lines(string(index)) {
		if title, ok := strings.CutPrefix(line, "## "); ok {
			next = page{part: strings.TrimSpace(title), guide: next.guide && !strings.HasPrefix(title, referencePart)}
		}
		if title, ok := strings.CutPrefix(line, "### "); ok {
			next.group = strings.TrimSpace(title)
		}
		row, ok := strings.CutPrefix(line, "|")
		if !ok || next.part == "" {
			continue
		}
		firstColumn, _, _ := strings.Cut(row, "|")
		for _, found := range pageLink.FindAllStringSubmatch(firstColumn, -1) {
			next.label = label(found[1])
			next.path = path.Join(path.Dir(indexPage), found[2])
			if !listed(pages, next.path) {
				pages = append(pages, next)
			}
		}
	}
	return pages, nil
}

// label returns the text of a link as plain text. It begins with a capital, unless it begins with code.
func label(text string) string {
	letters := []rune(text)
	letters[0] = unicode.ToUpper(letters[0])
	return strings.ReplaceAll(string(letters), "`", "")
}

func listed(pages []page, file string) bool {
	return slices.ContainsFunc(pages, func(p page) bool { return p.path == file })
}

// navigation returns the field nav of mkdocs.yml.
func navigation(pages []page) string {
	var nav strings.Builder
	fmt.Fprintf(&nav, "nav:\n- Home: %q\n", homePage)
	var previous page
	for _, p := range pages {
		if p.part != previous.part {
			fmt.Fprintf(&nav, "- %q:\n", p.part)
			previous.group = ""
		}
		if p.group != previous.group {
			fmt.Fprintf(&nav, "  - %q:\n", p.group)
		}
		if p.group != "" {
			nav.WriteString("  ")
		}
		fmt.Fprintf(&nav, "  - %q: %q\n", p.label, p.path)
		previous = p
	}
	fmt.Fprintf(&nav, "- All pages: %q\n", indexPage)
	return nav.String()
}
