package main

import (
	_ "embed"
	"fmt"
	"path"
	"strings"
)

// movedTable lists the pages and headings of released manuals that have since moved. Each line has the old link, a tab and
// the new link, both relative to docs.
//
//go:embed moved.tsv
var movedTable string

// location is a page, by its path in the repository, and optionally a heading in it.
type location struct {
	page, anchor string
}

func parseLocation(link string) location {
	file, anchor, _ := strings.Cut(link, "#")
	return location{page: path.Join("docs", file), anchor: anchor}
}

// addressFrom returns the location's URL, relative to that of a page.
func (l location) addressFrom(page string) string {
	return strings.TrimSuffix(rootFrom(page)+folderOf(l.page)+"#"+l.anchor, "#")
}

type move struct {
	from, to location
}

func parseMoves(table string) []move {
	var moves []move
	for line := range strings.Lines(table) {
		from, to, _ := strings.Cut(strings.TrimSpace(line), "\t")
		moves = append(moves, move{from: parseLocation(from), to: parseLocation(to)})
	}
	return moves
}

// redirectPage sends a browser on to another address. A static host cannot answer with status 301.
const redirectPage = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<title>Page moved</title>
<link rel="canonical" href="%[1]s">
<meta http-equiv="refresh" content="0; url=%[1]s">
<a href="%[1]s">This page has moved.</a>
</html>
`

// redirectScript redirects links to moved headings. It must run in the browser, because a server never sees the URL's
// fragment.
const redirectScript = `
<script>
{
  const moved = {
%s  };
  const follow = () => {
    if (location.hash in moved) location.replace(moved[location.hash]);
  };
  follow();
  addEventListener("hashchange", follow);
}
</script>
`

// addRedirects puts a redirect at the address of each moved page, and a script into each page that has lost headings.
func (s *site) addRedirects(moves []move) {
	headings := map[string]string{}
	for _, m := range moves {
		address := m.to.addressFrom(m.from.page)
		if m.from.anchor == "" {
			s.files[folderOf(m.from.page)+"index.html"] = fmt.Appendf(nil, redirectPage, address)
			continue
		}
		headings[m.from.page] += fmt.Sprintf("    %q: %q,\n", "#"+m.from.anchor, address)
	}
	for _, p := range s.pages {
		if entries := headings[p.path]; entries != "" {
			s.files[p.path] = fmt.Appendf(s.files[p.path], redirectScript, entries)
		}
	}
}
