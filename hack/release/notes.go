package main

import (
	_ "embed"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"text/template"

	"sigs.k8s.io/yaml"
)

// notesFile is the name of the file with the notes for the GitHub release page.
const notesFile = "NOTES.md"

//go:embed notes.md.tmpl
var notesTemplate string

// chartVersions returns the version and the appVersion of the chart in the sources.
func chartVersions() (version, appVersion string, err error) {
	data, err := os.ReadFile(filepath.Join(chartDir, "Chart.yaml"))
	if err != nil {
		return "", "", err
	}
	var chart struct{ Version, AppVersion string }
	err = yaml.Unmarshal(data, &chart)
	if err != nil {
		return "", "", fmt.Errorf("reading Chart.yaml: %w", err)
	}
	return chart.Version, chart.AppVersion, nil
}

// check verifies that Chart.yaml and CHANGELOG.md match the version tag, and sets r.version and r.changes. For a pre-release
// such as v1.2.3-rc.1, they must match the final version, 1.2.3.
func (r *release) check(tag string) error {
	if !versionTagPattern.MatchString(tag) {
		return fmt.Errorf("version %q: write one such as v1.2.3 or v1.2.3-rc.1", tag)
	}
	r.version = tag[1:]
	final, _, _ := strings.Cut(r.version, "-")
	version, appVersion, err := chartVersions()
	if err != nil {
		return err
	}
	if version != final || appVersion != final {
		return fmt.Errorf("%s does not match %s/Chart.yaml, which has the version %s and the appVersion %s", tag, chartDir, version, appVersion)
	}
	changelog, err := os.ReadFile("CHANGELOG.md")
	if err != nil {
		return err
	}
	_, section, _ := strings.Cut(string(changelog), "\n## "+final+"\n")
	section, _, _ = strings.Cut("\n"+section, "\n## ")
	r.changes = strings.TrimSpace(section)
	if r.changes == "" {
		return fmt.Errorf("CHANGELOG.md has no text under the heading \"## %s\"", final)
	}
	return nil
}

// relativeLink matches the target of a Markdown link that has no scheme.
var relativeLink = regexp.MustCompile(`\]\(([^):\s]+)\)`)

// notes writes the release's section of the changelog, and the commands that install and verify the release.
func (r *release) notes() error {
	files := r.home.URL + "/blob/v" + r.version + "/"
	changes := relativeLink.ReplaceAllString(strings.ReplaceAll(r.changes, "](#", "](CHANGELOG.md#"), "]("+files+"$1)")
	wheel, err := onlyFile(r.out, "*.whl")
	if err != nil {
		return err
	}
	npm, err := onlyFile(r.out, "wamp-service-*.tgz")
	if err != nil {
		return err
	}
	var text strings.Builder
	err = template.Must(template.New("").Option("missingkey=error").Parse(notesTemplate)).Execute(&text, map[string]any{
		"Changes":   changes,
		"Version":   r.version,
		"Home":      r.home,
		"Files":     files,
		"Downloads": r.downloads(),
		"Krew":      krewFile,
		"Wheel":     filepath.Base(wheel),
		"NPM":       filepath.Base(npm),
	})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(r.out, notesFile), []byte(text.String()), 0o644)
}

// downloads returns the address of the release's files, with a slash at its end.
func (r *release) downloads() string { return r.home.URL + "/releases/download/v" + r.version + "/" }

// onlyFile returns the one file in a folder that matches a pattern.
func onlyFile(dir, pattern string) (string, error) {
	found, err := filepath.Glob(filepath.Join(dir, pattern))
	if err != nil {
		return "", err
	}
	if len(found) != 1 {
		return "", fmt.Errorf("%s has %d files that match %s, want one", dir, len(found), pattern)
	}
	return found[0], nil
}
