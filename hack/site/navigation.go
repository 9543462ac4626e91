package main

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
)

const (
	homePage = "README.md"
	// indexPage lists the pages: each heading is a section, and the first column of its table links to the pages.
	indexPage = "docs/README.md"
)

// section is a heading of the navigation, with the paths of its pages in the repository.
type section struct {
	title string
	pages []string
}

// readSections returns the sections of the index page.
func readSections(repository fs.FS) ([]section, error) {
	index, err := fs.ReadFile(repository, indexPage)
	if err != nil {
		return nil, err
	}
	var sections []section
	for line := range strings.Lines(string(index)) {
		if title, ok := strings.CutPrefix(line, "## "); ok {
			sections = append(sections, section{title: strings.TrimSpace(title)})
			continue
		}
		row, ok := strings.CutPrefix(line, "|")
		if !ok || len(sections) == 0 {
			continue
		}
		current := &sections[len(sections)-1]
		firstColumn, _, _ := strings.Cut(row, "|")
		for _, found := range link.FindAllStringSubmatch(firstColumn, -1) {
			page := path.Join(path.Dir(indexPage), found[1])
			if !slices.Contains(current.pages, page) {
				current.pages = append(current.pages, page)
			}
		}
	}
	return sections, nil
}

// navigation returns the field nav of mkdocs.yml. MkDocs takes the label of a page from its first heading.
func navigation(sections []section) string {
	var nav strings.Builder
	fmt.Fprintf(&nav, "nav:\n- Home: %q\n", homePage)
	for _, s := range sections {
		fmt.Fprintf(&nav, "- %q:\n", s.title)
		for _, page := range s.pages {
			fmt.Fprintf(&nav, "  - %q\n", page)
		}
	}
	fmt.Fprintf(&nav, "- All pages: %q\n", indexPage)
	return nav.String()
}
