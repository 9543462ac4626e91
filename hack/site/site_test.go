package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

// repositoryWith returns a small repository in which docs/start.md has a text.
func repositoryWith(start string) fstest.MapFS {
	const index = "## Start\n\n| page | topic |\n|---|---|\n| [Start](start.md), [examples](../examples/README.md) | see [code](../examples/a.py) |\n"
	return fstest.MapFS{
		"README.md":          {Data: []byte("# Home\n")},
		"docs/README.md":     {Data: []byte(index)},
		"docs/start.md":      {Data: []byte(start)},
		"docs/page.png":      {Data: []byte("picture")},
		"examples/README.md": {Data: []byte("# Examples\n")},
		"examples/a.py":      {},
	}
}

func prepared(t *testing.T, start, file string) string {
	t.Helper()
	t.Setenv("GITHUB_REPOSITORY", "team/routers")
	out := t.TempDir()
	if err := prepare(repositoryWith(start), out); err != nil {
		t.Fatal(err)
	}
	content, err := os.ReadFile(filepath.Join(out, file))
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func TestLinks(t *testing.T) {
	for text, want := range map[string]string{
		"[a](../README.md#home)":       "[a](../README.md#home)",
		"[a](#here)":                   "[a](#here)",
		"[a](https://example.com/)":    "[a](https://example.com/)",
		"[a](../examples#examples)":    "[a](../examples/README.md#examples)",
		"[a](../examples/a.py#L3)":     "[a](https://github.com/team/routers/blob/main/examples/a.py#L3)",
		"```js\nhandlers[a](b)\n```\n": "```js\nhandlers[a](b)\n```\n",
	} {
		if got := prepared(t, text, "pages/docs/start.md"); got != want {
			t.Errorf("%q became %q, want %q", text, got, want)
		}
	}
}

func TestPageBeginsWithItsTitle(t *testing.T) {
	if got := prepared(t, "<!-- generated -->\n# Start\n", "pages/docs/start.md"); got != "# Start\n" {
		t.Errorf("the page is %q", got)
	}
}

func TestDiagramLoadsTheScriptOfTheSite(t *testing.T) {
	got := prepared(t, "```mermaid\nflowchart TD\n```\n", "pages/docs/start.md")
	if !strings.Contains(got, `<script src="../../mermaid.min.js">`) {
		t.Errorf("the page is %q", got)
	}
}

func TestPictureIsCopied(t *testing.T) {
	if got := prepared(t, "![a](page.png)", "pages/docs/page.png"); got != "picture" {
		t.Errorf("the picture is %q", got)
	}
}

func TestNavigationFollowsTheIndex(t *testing.T) {
	const want = "- \"Start\":\n  - \"docs/start.md\"\n  - \"examples/README.md\"\n- All pages"
	if got := prepared(t, "", "mkdocs.yml"); !strings.Contains(got, want) {
		t.Errorf("mkdocs.yml lacks\n%s\n\n%s", want, got)
	}
}

func TestBrokenLinkAndUnlistedPageFail(t *testing.T) {
	repository := repositoryWith("[a](../examples/gone.py)")
	repository["docs/new.md"] = &fstest.MapFile{}
	err := prepare(repository, t.TempDir())
	for _, want := range []string{"docs/start.md links to ../examples/gone.py", "docs/new.md is not listed"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %q", err, want)
		}
	}
}

func TestMovedPageRedirects(t *testing.T) {
	const want = `content="0; url=../network/#tls"`
	if got := prepared(t, "", "pages/docs/tls/index.html"); !strings.Contains(got, want) {
		t.Errorf("the redirect lacks %s:\n%s", want, got)
	}
}

// MkDocs checks the links of pages, but not the targets of redirects.
func TestRedirectsLeadToHeadings(t *testing.T) {
	for name, to := range moved {
		page, err := os.ReadFile("../../docs/" + to.page + ".md")
		if err != nil {
			t.Fatal(err)
		}
		heading := "\n## " + strings.ReplaceAll(to.anchor, "-", " ") + "\n"
		if !strings.Contains(strings.ToLower(string(page)), heading) {
			t.Errorf("%s redirects to %s.md, which lacks the heading %q", name, to.page, heading)
		}
	}
}
