package main

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"
)

func TestPythonVersion(t *testing.T) {
	for version, want := range map[string]string{
		"1.2.3":           "1.2.3",
		"1.2.3-rc.1":      "1.2.3rc1",
		"1.2.3-beta2":     "1.2.3b2",
		"0.0.0-rehearsal": "0.0.0.dev0+rehearsal",
		"1.2.3-My-own.7":  "1.2.3.dev0+my.own.7",
		"v1.2.3":          "",
		"":                "",
	} {
		got, err := pythonVersion(version)
		if got != want || (err != nil) != (want == "") {
			t.Errorf("%q: Python version = %q, %v; want %q", version, got, err, want)
		}
	}
}

func TestArchivesAreReproducible(t *testing.T) {
	folders := []string{t.TempDir(), t.TempDir()}
	for _, out := range folders {
		if err := build("../../clients", out, "1.2.3-rc.1", time.Unix(1e9, 0).UTC()); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"wamp_service-1.2.3rc1-py3-none-any.whl", "wamp-service-1.2.3-rc.1.tgz"} {
		if !bytes.Equal(content(t, filepath.Join(folders[0], name)), content(t, filepath.Join(folders[1], name))) {
			t.Errorf("two builds of %s differ", name)
		}
	}
}

// The wheel has no ZIP data descriptors, because PyPI rejects them although pip accepts them.
func TestWheelHasNoDataDescriptors(t *testing.T) {
	created := time.Unix(1e9, 0).UTC()
	built, err := wheel(os.DirFS("../../clients/python"), "1.2.3", created)
	if err != nil {
		t.Fatal(err)
	}
	archive, err := zip.NewReader(bytes.NewReader(built.data), int64(len(built.data)))
	if err != nil {
		t.Fatal(err)
	}
	const hasDataDescriptor = 1 << 3
	for _, member := range archive.File {
		_, err := fs.ReadFile(archive, member.Name) // reading a member verifies its size and checksum
		if err != nil || member.Flags&hasDataDescriptor != 0 || !member.Modified.Equal(created) {
			t.Errorf("%s has the flags %#x and the time %s (read error: %v), want no data descriptor and %s", member.Name, member.Flags, member.Modified, err, created)
		}
	}
}

// The sources of the client packages have the chart's version, because an installation from git takes its version from them.
func TestSourcesHaveTheVersionOfTheChart(t *testing.T) {
	find := func(path, pattern string) string {
		found := regexp.MustCompile(pattern).FindSubmatch(content(t, "../../"+path))
		if found == nil {
			t.Fatalf("%s has no version", path)
		}
		return string(found[1])
	}
	want := find("charts/wamp-operator/Chart.yaml", `(?m)^appVersion: "?([^"\s]+)`)
	for _, path := range []string{"clients/python/pyproject.toml", "clients/javascript/package.json"} {
		if got := find(path, `(?m)^\s*"?version"?(?::| =) "(.*)"`); got != want {
			t.Errorf("%s has version %s, and the chart %s", path, got, want)
		}
	}
}

func content(t *testing.T, path string) []byte {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return data
}
