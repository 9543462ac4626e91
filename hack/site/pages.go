package main

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"strings"
)

// repositoryURL is the prefix of links to files that are not part of the site. It also works for folders, which GitHub
// redirects.
const repositoryURL = "https://github.com/wamp-operator/wamp-operator/blob/main/"

// link matches the end of a link or a picture in Markdown. Its groups are the target and the anchor with its #.
var link = regexp.MustCompile(`\]\(([^)\s#]*)(#[^)\s]*)?\)`)

// leadingComment matches a comment ahead of the first heading, which would keep MkDocs from using that heading as the title.
var leadingComment = regexp.MustCompile(`(?s)\A<!--.*?-->\s*`)

// compactDiagram narrows a sequence diagram, so that it shrinks less on a phone. The theme has no setting for it.
const compactDiagram = `%%{init: {"sequence": {"width": 90, "height": 40, "actorMargin": 15, "diagramMarginX": 10, "mirrorActors": false}}}%%`

// site collects the files that MkDocs reads. All paths are those of the repository.
type site struct {
	repository fs.FS
	pages      []page
	files      map[string][]byte
}

func newSite(repository fs.FS, contents []page) *site {
	pages := append([]page{{path: homePage}, {path: indexPage}}, contents...)
	return &site{repository: repository, pages: pages, files: map[string][]byte{}}
}

// checkAllListed returns an error for each page in docs that the navigation would lack.
func (s *site) checkAllListed() error {
	pages, err := fs.Glob(s.repository, "docs/*.md")
	if err != nil {
		return err
	}
	var errs []error
	for _, page := range pages {
		if !listed(s.pages, page) {
			errs = append(errs, fmt.Errorf("%s is not listed in %s", page, indexPage))
		}
	}
	return errors.Join(errs...)
}

// convert rewrites each page for MkDocs, and stores the pages and their pictures in s.files.
func (s *site) convert() error {
	var errs []error
	for _, p := range s.pages {
		text, err := fs.ReadFile(s.repository, p.path)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		// Skip the odd parts, which are code blocks. There, text such as handlers[name](call) is not a link.
		parts := strings.Split(string(text), "```")
		for i := 0; i < len(parts); i += 2 {
			parts[i] = link.ReplaceAllStringFunc(parts[i], func(end string) string {
				found := link.FindStringSubmatch(end)
				target, err := s.resolve(p.path, found[1])
				errs = append(errs, err)
				return "](" + target + found[2] + ")"
			})
		}
		converted := leadingComment.ReplaceAllString(strings.Join(parts, "```"), "")
		converted = strings.ReplaceAll(converted, "```mermaid\n", "```mermaid\n"+compactDiagram+"\n")
		s.files[p.path] = []byte(searchSettings(p) + withTabs(converted) + diagramScript(p.path, converted))
	}
	return errors.Join(errs...)
}

// diagramScript returns the HTML that loads the site's own copy of Mermaid, or "" for a page without a diagram. Without it,
// the theme would load Mermaid from another host.
func diagramScript(page, text string) string {
	if !strings.Contains(text, "```mermaid") {
		return ""
	}
	return fmt.Sprintf("\n<script src=\"%smermaid.min.js\"></script>\n", rootFrom(page))
}

// folderOf returns the path at which the site serves a page. It ends in a slash, or is empty for the home page.
func folderOf(page string) string {
	if folder, name := path.Split(page); name == "README.md" {
		return folder
	}
	return strings.TrimSuffix(page, ".md") + "/"
}

// rootFrom returns the URL of the site's root, relative to that of a page.
func rootFrom(page string) string {
	return strings.Repeat("../", strings.Count(folderOf(page), "/"))
}

// resolve translates the target of a link in page to its target on the site. If the target is a picture, resolve adds it to
// s.files.
func (s *site) resolve(page, target string) (string, error) {
	if target == "" || strings.Contains(target, ":") {
		return target, nil
	}
	file := path.Join(path.Dir(page), target)
	if _, err := fs.Stat(s.repository, file); err != nil {
		return "", fmt.Errorf("%s links to %s, which does not exist", page, target)
	}
	readme := path.Join(file, "README.md")
	switch {
	case listed(s.pages, file):
		return target, nil
	case listed(s.pages, readme):
		return path.Join(target, "README.md"), nil
	case path.Ext(file) == ".png" || path.Ext(file) == ".svg":
		picture, err := fs.ReadFile(s.repository, file)
		s.files[file] = picture
		return target, err
	}
	return repositoryURL + file, nil
}
