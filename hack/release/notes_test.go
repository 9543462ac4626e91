package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

const changelog = `# Changelog

## 1.3.0

## 1.2.3

### What you must do

Read [this](docs/upgrade.md#rolling-back), [that](#122) and [the rest](https://example.com/a).

## 1.2.2

Older.
`

// sourcesOf changes to a temporary directory with the test changelog and a chart that has the given versions.
func sourcesOf(t *testing.T, version, appVersion string) {
	t.Chdir(t.TempDir())
	must.Succeed(t, os.MkdirAll(chartDir, 0o755))
	must.Succeed(t, os.WriteFile(filepath.Join(chartDir, "Chart.yaml"), []byte("version: "+version+"\nappVersion: "+appVersion+"\n"), 0o644))
	must.Succeed(t, os.WriteFile("CHANGELOG.md", []byte(changelog), 0o644))
}

func TestTagMustMatchChartAndChangelog(t *testing.T) {
	for _, test := range []struct{ tag, version, appVersion, want string }{
		{"v1.2.3", "1.2.3", "1.2.3", ""},
		{"v1.2.3-rc.1", "1.2.3", "1.2.3", ""},
		{"v1.2.3", "1.2.2", "1.2.3", "has the version 1.2.2"},
		{"v1.2.3", "1.2.3", "1.2.2", "the appVersion 1.2.2"},
		{"v1.3.0", "1.3.0", "1.3.0", "no text under"},
		{"v1.4.0", "1.4.0", "1.4.0", "no text under"},
	} {
		sourcesOf(t, test.version, test.appVersion)
		err := new(release).check(test.tag)
		if (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("%+v: check = %v, want the error text %q", test, err, test.want)
		}
	}
}

func TestNotes(t *testing.T) {
	sourcesOf(t, "1.2.3", "1.2.3")
	r := &release{out: t.TempDir(), home: anotherHome(t)}
	for _, name := range []string{"a.whl", "wamp-service-1.2.3.tgz"} {
		must.Succeed(t, os.WriteFile(filepath.Join(r.out, name), nil, 0o644))
	}
	must.Succeed(t, r.check("v1.2.3"))
	must.Succeed(t, r.notes())
	data, err := os.ReadFile(filepath.Join(r.out, notesFile))
	must.Succeed(t, err)
	const repository = "https://github.com/Another-Owner/routers"
	for _, want := range []string{
		"### What you must do\n",
		"[this](" + repository + "/blob/v1.2.3/docs/upgrade.md#rolling-back)",
		"[that](" + repository + "/blob/v1.2.3/CHANGELOG.md#122)",
		"[the rest](https://example.com/a).\n\n### Install",
		"npm install ./wamp-service-1.2.3.tgz\n", // the notes install a local file, because npm 12 refuses URLs
		"cosign verify ghcr.io/another-owner/$name:1.2.3",
		"--certificate-identity " + repository + "/.github/workflows/" + filepath.Base(workflowFile) + "@refs/tags/v1.2.3",
	} {
		if !strings.Contains(string(data), want) {
			t.Errorf("the release notes lack %q:\n%s", want, data)
		}
	}
}
