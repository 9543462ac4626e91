// Package home decides where the project is published: its repository, its registry and its site.
//
// The source files contain the addresses of the repository Default and its registry. In published files, those are replaced
// with the addresses of the publishing repository, such as a fork. The path of the Go module stays as it is, because
// programs import it.
package home

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"strings"
)

// Default is the GitHub repository whose addresses appear in the source files.
const Default = "wamp-operator/wamp-operator"

// Home holds the addresses at which the project is published.
type Home struct {
	// Repository is OWNER/NAME, and URL its page.
	Repository, URL string
	// Registry is the prefix of the images and the chart.
	Registry string
	// Site is the address of the documentation.
	Site string
}

var repositoryName = regexp.MustCompile(`^([A-Za-z0-9][A-Za-z0-9-]*)/([A-Za-z0-9._-]+)$`)

// Of returns the publishing addresses for a GitHub repository, written as OWNER/NAME.
func Of(repository string) (Home, error) {
	parts := repositoryName.FindStringSubmatch(repository)
	if parts == nil {
		return Home{}, fmt.Errorf("repository %q is not of the form OWNER/NAME", repository)
	}
	owner := strings.ToLower(parts[1]) // image names must be in lower case
	return Home{
		Repository: repository,
		URL:        "https://github.com/" + repository,
		Registry:   "ghcr.io/" + owner,
		Site:       "https://" + owner + ".github.io/" + parts[2] + "/",
	}, nil
}

// FromEnvironment returns the publishing addresses for $GITHUB_REPOSITORY, which GitHub Actions sets. If the variable is
// empty, it uses Default.
func FromEnvironment() (Home, error) {
	return Of(cmp.Or(os.Getenv("GITHUB_REPOSITORY"), Default))
}

// Rewrite replaces the default repository, registry and site addresses in text with those of h.
func (h Home) Rewrite(text string) string {
	source, _ := Of(Default)
	return strings.NewReplacer(source.URL, h.URL, source.Registry+"/", h.Registry+"/", source.Site, h.Site).Replace(text)
}
