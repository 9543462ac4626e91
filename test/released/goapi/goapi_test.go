package goapi

import (
	"flag"
	"go/types"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/exp/apidiff"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

var (
	write  = flag.String("write", "", "record the source as the release of this name")
	source = flag.String("source", "../../..", "root of the module")
)

const recordFile = "packages.apidiff.gz"

// current caches the result of currentSource. It needs no lock, because its tests run sequentially and only read it.
var current []*types.Package

// currentSource returns the packages of this source. It loads them once, since that takes seconds.
func currentSource(t *testing.T) []*types.Package {
	if current == nil {
		current = loadSource(t, *source)
	}
	return current
}

func TestInterfaces(t *testing.T) {
	now := currentSource(t)
	if *write != "" {
		writeRecord(t, filepath.Join("../testdata", *write, recordFile), now)
		return
	}
	releases, err := filepath.Glob("../testdata/v*")
	if err != nil || len(releases) == 0 {
		t.Fatalf("no releases in testdata: %v", err)
	}
	for _, release := range releases {
		t.Run(filepath.Base(release), func(t *testing.T) {
			for _, change := range breaks(readRecord(t, filepath.Join(release, recordFile)), now) {
				t.Errorf("incompatible API change: %s", change)
			}
		})
	}
}

// breaks returns the incompatible changes, sorted.
func breaks(released, now []*types.Package) []string {
	moved, found := findMoves(released, now)
	found = append(found, removedInternalFields(released, now)...)
	report := apidiff.ModuleChanges(&apidiff.Module{Path: module, Packages: released}, &apidiff.Module{Path: module, Packages: now})
	for _, change := range report.Changes {
		if !change.Compatible && !moved.explains(change.Message) {
			found = append(found, change.Message)
		}
	}
	for i := range found {
		found[i] = strings.NewReplacer(module+"/", "", "./", "").Replace(found[i])
	}
	slices.Sort(found)
	return slices.Compact(found)
}

// loadCode creates a temporary module from a map of package paths to source code, and returns its importable packages.
func loadCode(t *testing.T, packages map[string]string) []*types.Package {
	dir := t.TempDir()
	must.Succeed(t, os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module "+module+"\ngo 1.26\n"), 0o600))
	for path, code := range packages {
		must.Succeed(t, os.MkdirAll(filepath.Join(dir, path), 0o700))
		must.Succeed(t, os.WriteFile(filepath.Join(dir, path, "p.go"), []byte(`package p; import _ "errors"; `+code), 0o600))
	}
	return loadSource(t, dir)
}

func TestMoveOfInternalPackageIsNoBreak(t *testing.T) {
	released := loadCode(t, map[string]string{
		"a":          `import b "` + module + `/internal/b"; func Same(b.T) {}; func Other(b.T) {}`,
		"internal/b": "type T struct{}",
	})
	now := loadCode(t, map[string]string{
		"a":                `import b "` + module + `/internal/group/b"; func Same(b.T) {}; func Other(*b.T) {}`,
		"internal/group/b": "type T struct{}",
	})
	want := []string{"a.Other: changed from func(internal/b.T) to func(*internal/b.T)"}
	if got := breaks(released, now); !slices.Equal(got, want) {
		t.Errorf("breaks() = %q, want %q", got, want)
	}
}

func TestBreaksAreFound(t *testing.T) {
	record := filepath.Join(t.TempDir(), recordFile)
	writeRecord(t, record, loadCode(t, map[string]string{
		"a": "func Gone() {}; func F(int) {}; type I interface{ M() }; type S struct{}", "b": "var V int", "internal/c": "var V int",
		"m": "type T struct{ Kept, Gone int }; func Same(T) {}",
	}))
	got := breaks(readRecord(t, record), loadCode(t, map[string]string{
		"a": "func New() {}; func F(string) {}; type I interface{ M(); N() }; type S struct{ New int }",
		"m": `import n "` + module + `/n"; type T = n.U; func Same(n.U) {}`, "n": "type U struct{ Kept int }",
	}))
	want := []string{"a.F: changed from func(int) to func(string)", "a.Gone: removed", "a.I.N: added", "m.T.Gone: removed", "package b: removed"}
	if !slices.Equal(got, want) {
		t.Errorf("breaks() = %q, want %q", got, want)
	}
}
