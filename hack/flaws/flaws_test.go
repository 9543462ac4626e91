package main

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const serverFromHere = "../../" + server

func TestEachFlawStillApplies(t *testing.T) {
	edits, err := parse(list)
	if err != nil {
		t.Fatal(err)
	}
	sources, err := apply(serverFromHere, edits)
	if err != nil {
		t.Fatal(err)
	}
	for file, source := range sources {
		_, err := parser.ParseFile(token.NewFileSet(), file, source, 0)
		if err != nil {
			t.Errorf("update hack/flaws/flaws.txt: an edit breaks the syntax: %v", err)
		}
	}
}

func TestEachFlawHasAnEditAndATest(t *testing.T) {
	var tests strings.Builder
	err := filepath.WalkDir(serverFromHere, func(path string, _ fs.DirEntry, err error) error {
		if err == nil && strings.HasSuffix(path, "_test.go") {
			tests.WriteString(read(t, path))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	declared := regexp.MustCompile(`(\w+) +// defect:`).FindAllStringSubmatch(read(t, serverFromHere+"/testing/flaw/flaw.go"), -1)
	if len(declared) == 0 {
		t.Fatal("package flaw declares no defect")
	}
	for _, match := range declared {
		name := "flaw." + match[1]
		if !strings.Contains(list, "flaw.Is("+name+")") {
			t.Errorf("flaws.txt has no edit for %s", name)
		}
		if !strings.Contains(tests.String(), name) {
			t.Errorf("no test plants %s", name)
		}
	}
}

func TestEditAppliesOnlyToTextThatOccursOnce(t *testing.T) {
	root := t.TempDir()
	err := os.WriteFile(filepath.Join(root, "p.go"), []byte("package p\n\nvar v = once + twice + twice\n"), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	sources, err := apply(root, []edit{{file: "p.go", text: "once", replacement: "($0 - 1)"}})
	want := "package p; " + importFlaw + "\n\nvar v = (once - 1) + twice + twice\n"
	if err != nil || sources["p.go"] != want {
		t.Errorf("apply = %q, %v, want %q", sources, err, want)
	}
	for _, stale := range []edit{{file: "p.go", text: "twice"}, {file: "p.go", text: "absent"}, {file: "moved.go", text: "once"}} {
		_, err := apply(root, []edit{stale})
		if err == nil || !strings.Contains(err.Error(), stale.file) {
			t.Errorf("apply(%+v) = %v, want an error that names the file", stale, err)
		}
	}
}

func TestMalformedEditIsRefused(t *testing.T) {
	for _, malformed := range []string{"p.go\n- text", "# comment\np.go\n- text\n+ replacement"} {
		_, err := parse(malformed)
		if err == nil {
			t.Errorf("parse(%q) succeeded, want an error", malformed)
		}
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}
