package main

import "slices"

// lowRankedPages are the table of contents and the generated pages. They rank low in the search, because they mention nearly every
// term but explain few.
var lowRankedPages = []string{
	indexPage, "docs/api.md", "docs/metrics.md", "docs/python.md", "docs/javascript.md", "charts/wamp-operator/README.md",
	"docs/cli.md", "docs/conditions.md", "docs/timers.md", "docs/wamp-router.md",
}

// searchSettings returns the front matter that weights a page in the search. Guides have the full weight.
func searchSettings(p page) string {
	var setting string
	switch {
	case p.path == "CHANGELOG.md":
		setting = "exclude: true"
	case p.guide:
		return ""
	case slices.Contains(lowRankedPages, p.path):
		setting = "boost: 0.5"
	default:
		setting = "boost: 0.7"
	}
	return "---\nsearch: {" + setting + "}\n---\n"
}
