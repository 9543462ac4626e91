// Package home decides where the project is published: its repository, its registry and its site.
//
// The sources name the repository Default and its registry. What is published gets the addresses of the repository that
// publishes it instead. The path of the Go module stays as it is, because programs import it.
package home

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"strings"
)

// Default is the repository that the sources name.
const Default = "wamp-operator/wamp-operator"

// Home is where the project is published.
type Home struct {
	// Repository is OWNER/NAME, and URL its page.
	Repository, URL string
	// Registry is the prefix of the images and the chart.
	Registry string
	// Site is the address of the documentation.
	Site string
}

var repositoryName = regexp.MustCompile(`^([A-Za-z0-9][A-Za-z0-9-]*)/([A-Za-z0-9._-]+)$`)

// Of returns the home of a repository on GitHub.
func Of(repository string) (Home, error) {
	parts := repositoryName.FindStringSubmatch(repository)
	if parts == nil {
		return Home{}, fmt.Errorf("repository %q is not of the form OWNER/NAME", repository)
	}
	owner := strings.ToLower(parts[1]) // the names of images have no upper case
	return Home{
		Repository: repository,
		URL:        "https://github.com/" + repository,
		Registry:   "ghcr.io/" + owner,
		Site:       "https://" + owner + ".github.io/" + parts[2] + "/",
	}, nil
}

// FromEnvironment returns the home of GITHUB_REPOSITORY, which GitHub sets in a workflow, or else that of Default.
func FromEnvironment() (Home, error) {
	return Of(cmp.Or(os.Getenv("GITHUB_REPOSITORY"), Default))
}

// Rewrite returns a text of the sources with the addresses of h.
func (h Home) Rewrite(text string) string {
	source, _ := Of(Default)
	return strings.NewReplacer(source.URL, h.URL, source.Registry+"/", h.Registry+"/", source.Site, h.Site).Replace(text)
}
