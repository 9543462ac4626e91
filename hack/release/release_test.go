package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
	"runtime/debug"
	"strings"
	"testing"
	"time"
)

var moment = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

// The SBOM lists each module once, with replacements applied, and the Go standard library.
func TestBill(t *testing.T) {
	info := &debug.BuildInfo{GoVersion: "go1.26.1", Path: "example.com/cmd/hello", Deps: []*debug.Module{
		{Path: "example.com/a", Version: "v1.0.0", Sum: "h1:x="},
		{Path: "example.com/b", Version: "v1.0.0", Replace: &debug.Module{Path: "example.com/c", Version: "v2.0.0"}},
	}}
	data, err := json.Marshal(sbom("hello", "1.2.3", moment, []*debug.BuildInfo{info, info}))
	if err != nil {
		t.Fatal(err)
	}
	var list struct {
		BomFormat, SpecVersion string
		Metadata               struct {
			Timestamp string
			Component struct{ Name, Version string }
		}
		Components   []struct{ PURL string }
		Dependencies []struct{ DependsOn []string }
	}
	if err := json.Unmarshal(data, &list); err != nil {
		t.Fatal(err)
	}
	var purls []string
	for _, c := range list.Components {
		purls = append(purls, c.PURL)
	}
	want := "pkg:golang/example.com/a@v1.0.0 pkg:golang/example.com/c@v2.0.0 pkg:golang/std@1.26.1"
	if have := strings.Join(purls, " "); have != want || strings.Join(list.Dependencies[0].DependsOn, " ") != want {
		t.Errorf("components %s, want %s", have, want)
	}
	if list.BomFormat != "CycloneDX" || list.Metadata.Timestamp != "2026-01-02T03:04:05Z" || list.Metadata.Component.Name != "hello" || list.Metadata.Component.Version != "v1.2.3" {
		t.Errorf("want a CycloneDX SBOM of hello v1.2.3 with the given timestamp, got %s", data)
	}
}

// Normalized archives of one chart are identical, regardless of their timestamps and the order of their files.
func TestTimeless(t *testing.T) {
	packed := func(at time.Time, names ...string) []byte {
		var out bytes.Buffer
		zip := gzip.NewWriter(&out)
		tw := tar.NewWriter(zip)
		for _, name := range names {
			if err := tw.WriteHeader(&tar.Header{Name: name, Size: int64(len(name)), ModTime: at, Mode: 0o600}); err != nil {
				t.Fatal(err)
			}
			if _, err := io.WriteString(tw, name); err != nil {
				t.Fatal(err)
			}
		}
		if err := tw.Close(); err != nil {
			t.Fatal(err)
		}
		if err := zip.Close(); err != nil {
			t.Fatal(err)
		}
		return out.Bytes()
	}
	one, err := normalizeArchive(packed(moment, "c/values.yaml", "c/A", "c/Chart.yaml"), moment)
	if err != nil {
		t.Fatal(err)
	}
	two, err := normalizeArchive(packed(moment.Add(time.Hour), "c/Chart.yaml", "c/A", "c/values.yaml"), moment)
	if err != nil || !bytes.Equal(one, two) {
		t.Errorf("the normalized archives differ (error: %v), want them identical", err)
	}
	unzip, err := gzip.NewReader(bytes.NewReader(one))
	if err != nil {
		t.Fatal(err)
	}
	first, err := tar.NewReader(unzip).Next()
	if err != nil || first.Name != "c/Chart.yaml" || !first.ModTime.Equal(moment) {
		t.Errorf("first entry = %+v (error: %v), want c/Chart.yaml with the time %v", first, err, moment)
	}
}

// An invalid version is rejected before any file is removed.
func TestVersion(t *testing.T) {
	for _, version := range []string{"", "1.2.3", "v1.2", "v1.2.3 ", "latest"} {
		if err := (&release{out: "/nonexistent"}).make(version); err == nil || !strings.Contains(err.Error(), "write one such as") {
			t.Errorf("make(%q) = %v, want an error with an example of a valid version", version, err)
		}
	}
}

// licenseName matches the usual names of license files, and no other names.
func TestLicenseName(t *testing.T) {
	for name, want := range map[string]bool{
		"LICENSE": true, "LICENSE.txt": true, "license.md": true, "LICENCE": true, "COPYING": true, "NOTICE": true, "LICENSE-MIT": true,
		"licenses": false, "README.md": false,
	} {
		if licenseName.MatchString(name) != want {
			t.Errorf("licenseName matches %s = %v, want %v", name, !want, want)
		}
	}
}

// Each program is built once for each of its systems, although wamp-router ships both in an image and in archives.
func TestSystems(t *testing.T) {
	for program, want := range map[string]string{
		"wamp-operator": "linux", "wamp-router": "linux darwin windows", "wamp": "linux darwin windows",
	} {
		if got := strings.Join(systems(program), " "); got != want {
			t.Errorf("%s is built for %s, want %s", program, got, want)
		}
	}
}
