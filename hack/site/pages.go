package main

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
)

// repositoryURL shows the files that are not part of the site. GitHub redirects it for a folder.
const repositoryURL = "https://github.com/wamp-operator/wamp-operator/blob/main/"

// link matches the end of a link or a picture in Markdown. Its groups are the target and the anchor with its #.
var link = regexp.MustCompile(`\]\(([^)\s#]*)(#[^)\s]*)?\)`)

// leadingComment matches a comment ahead of the first heading, which would keep MkDocs from using that heading as the title.
var leadingComment = regexp.MustCompile(`(?s)\A<!--.*?-->\s*`)

// site collects the files that MkDocs reads. All paths are those of the repository.
type site struct {
	repository fs.FS
	pages      []string
	files      map[string][]byte
}

func newSite(repository fs.FS, sections []section) *site {
	s := &site{repository: repository, pages: []string{homePage, indexPage}, files: map[string][]byte{}}
	for _, section := range sections {
		s.pages = append(s.pages, section.pages...)
	}
	return s
}

// checkAllListed returns an error for each page in docs that the navigation would lack.
func (s *site) checkAllListed() error {
	pages, err := fs.Glob(s.repository, "docs/*.md")
	if err != nil {
		return err
	}
	var errs []error
	for _, page := range pages {
		if !slices.Contains(s.pages, page) {
			errs = append(errs, fmt.Errorf("%s is not listed in %s", page, indexPage))
		}
	}
	return errors.Join(errs...)
}

// convert fills files with the pages and their pictures.
func (s *site) convert() error {
	var errs []error
	for _, page := range s.pages {
		text, err := fs.ReadFile(s.repository, page)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		// Every second part is a block of code, in which handlers[name](call) is no link.
		parts := strings.Split(string(text), "```")
		for i := 0; i < len(parts); i += 2 {
			parts[i] = link.ReplaceAllStringFunc(parts[i], func(end string) string {
				found := link.FindStringSubmatch(end)
				target, err := s.resolve(page, found[1])
				errs = append(errs, err)
				return "](" + target + found[2] + ")"
			})
		}
		converted := leadingComment.ReplaceAllString(strings.Join(parts, "```"), "")
		s.files[page] = []byte(converted + diagramScript(page, converted))
	}
	return errors.Join(errs...)
}

// diagramScript returns the HTML that loads the site's own copy of Mermaid, or "" for a page without a diagram. Without it,
// the theme would load Mermaid from another host.
func diagramScript(page, text string) string {
	if !strings.Contains(text, "```mermaid") {
		return ""
	}
	depth := strings.Count(page, "/")
	if path.Base(page) != "README.md" { // any other page becomes a folder
		depth++
	}
	return fmt.Sprintf("\n<script src=\"%smermaid.min.js\"></script>\n", strings.Repeat("../", depth))
}

// resolve returns the target that a link of a page has in the site. It adds a picture to files.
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
	case slices.Contains(s.pages, file):
		return target, nil
	case slices.Contains(s.pages, readme):
		return path.Join(target, "README.md"), nil
	case path.Ext(file) == ".png" || path.Ext(file) == ".svg":
		picture, err := fs.ReadFile(s.repository, file)
		s.files[file] = picture
		return target, err
	}
	return repositoryURL + file, nil
}
