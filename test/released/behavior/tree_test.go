package behavior

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/test/released/previous"
)

const module = "github.com/wamp-operator/wamp-operator/"

// fromRelease lists the paths that a release's tests run or read, besides the product.
var fromRelease = []string{"test", "examples", "docs", "README.md"}

// supportPackages are the names of the internal packages that only tests import. They are taken from the release.
var supportPackages = []string{
	"suite", "routertest", "wamptest", "memnet", "servicetest", "judge", "history", "routerproc", "testport", "testrun",
	"must", "testwait", "logbuffer", "testcert",
}

// renamed maps the old folder of each renamed internal package that a release's tests import to its current folder.
var renamed = map[string]string{
	"cmd/internal/place":            "cmd/internal/connection",
	"cmd/internal/report":           "cmd/internal/render",
	"cmd/internal/verbs":            "cmd/internal/clientcmd",
	"router/internal/base/namehash": "router/cluster/internal/namehash",
}

// movedSuites maps a released suite to the directory that it must move to, in order to import an internal package that has moved.
var movedSuites = map[string]string{"router/internal/testing/conformance/names": "router/cluster/internal/namehash/names"}

// readAsText lists removed packages whose source files a released test searches for URIs.
var readAsText = []string{"router/internal/base/handover"}

// npmFolders lists the directories in which make installs node_modules.
var npmFolders = []string{
	"clients", "test/interop/autobahn", "test/interop/autobahn17", "test/interop/wampy",
	"test/contract/oldest", "test/contract/node20", "test/contract/typescript7", "test/contract/quicktype", "test/contract/express",
}

// tree is a temporary checkout that combines the current product code with a release's tests. Except for root and release,
// its paths are relative and slash-separated.
type tree struct {
	root, release string
	suites        []string
	// packages are the folders of the product that have Go files.
	packages []string
	// imports maps each internal package that the release's files import to its directory in root.
	imports map[string]string
}

func newTree(t *testing.T, r previous.Release) *tree {
	dir := t.TempDir()
	x := &tree{root: filepath.Join(dir, "tree"), release: filepath.Join(dir, "release"), imports: map[string]string{}}
	must.Succeed(t, previous.Unpack(t.Context(), repository, r.Commit, x.release))
	x.addProduct(t)
	for _, name := range fromRelease {
		must.Succeed(t, os.RemoveAll(filepath.Join(x.root, name)))
		x.copyAll(t, name)
	}
	for _, pattern := range suitePatterns {
		found, err := fs.Glob(os.DirFS(x.release), pattern+"/*_test.go")
		must.Succeed(t, err)
		for _, file := range found {
			x.suites = append(x.suites, path.Dir(file))
		}
	}
	x.suites = slices.Compact(x.suites)
	for _, suite := range x.suites {
		x.addSuite(t, suite)
	}
	for _, dir := range readAsText {
		if _, err := os.Stat(filepath.Join(x.release, dir)); err == nil && !slices.Contains(x.packages, dir) {
			x.copyAll(t, dir)
		}
	}
	x.linkLibraries(t)
	// Merge the go.sum files of the current source and the release, because the tree may import dependencies of either.
	sums := slices.Concat(read(t, x.root, "go.sum"), read(t, x.release, "go.sum"), read(t, x.release, "test/go.sum"))
	write(t, x.root, "go.sum", sums, 0o644)
	write(t, x.root, "test/go.sum", sums, 0o644)
	return x
}

// addProduct copies the current source into the tree, without its tests.
func (x *tree) addProduct(t *testing.T) {
	source, files := productFiles(t)
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") || strings.Contains(file, "/conformance/") {
			continue
		}
		copyFile(t, source, x.root, file)
		if strings.HasSuffix(file, ".go") {
			x.packages = append(x.packages, path.Dir(file))
		}
	}
	slices.Sort(x.packages)
	x.packages = slices.Compact(x.packages)
}

func productFiles(t *testing.T) (source string, files []string) {
	if *commit != "" {
		source = filepath.Join(t.TempDir(), "product")
		must.Succeed(t, previous.Unpack(t.Context(), repository, *commit, source))
		return source, filesBelow(t, source, ".")
	}
	out, err := exec.CommandContext(t.Context(), "git", "-C", repository, "ls-files", "-z", "--cached", "--others", "--exclude-standard").Output()
	must.Succeed(t, err)
	files = strings.Split(strings.TrimSuffix(string(out), "\x00"), "\x00")
	return repository, slices.DeleteFunc(files, func(file string) bool {
		info, err := os.Lstat(filepath.Join(repository, file))
		return err != nil || !info.Mode().IsRegular()
	})
}

func (x *tree) copyAll(t *testing.T, name string) {
	for _, file := range filesBelow(t, x.release, name) {
		copyFile(t, x.release, x.root, file)
	}
}

// addSuite adds the release's tests from a folder. A command's tests are placed beside the command's current code.
func (x *tree) addSuite(t *testing.T, dir string) {
	for _, file := range filesBelow(t, x.release, dir) {
		switch {
		case strings.HasSuffix(file, "_test.go") && path.Dir(file) == dir:
			x.addGoFile(t, file)
		case strings.Contains(file, "/testdata/"):
			copyFile(t, x.release, x.root, file)
		}
	}
}

// place returns the absolute folder in which a suite is compiled, and moves the suite there if necessary.
func (x *tree) place(t *testing.T, suite string) string {
	dir := filepath.Join(x.root, suite)
	moved, ok := movedSuites[suite]
	if !ok || !slices.Contains(x.packages, path.Dir(moved)) {
		return dir
	}
	must.Succeed(t, os.Rename(dir, filepath.Join(x.root, moved)))
	return filepath.Join(x.root, moved)
}

// addPackage replaces a package with that of the release.
func (x *tree) addPackage(t *testing.T, dir string) {
	todays, err := filepath.Glob(filepath.Join(x.root, dir, "*.go"))
	must.Succeed(t, err)
	for _, file := range todays {
		must.Succeed(t, os.Remove(file))
	}
	for _, file := range filesBelow(t, x.release, dir) {
		switch {
		case !strings.HasSuffix(file, ".go"):
			copyFile(t, x.release, x.root, file)
		case path.Dir(file) == dir && !strings.HasSuffix(file, "_test.go"):
			x.addGoFile(t, file)
		}
	}
}

var internalImport = regexp.MustCompile(`"` + regexp.QuoteMeta(module) + `((?:[\w-]+/)*internal/[\w/-]+)"`)

// addGoFile adds a file of the release, with the internal packages that it imports.
func (x *tree) addGoFile(t *testing.T, file string) {
	content := internalImport.ReplaceAllStringFunc(string(read(t, x.release, file)), func(quoted string) string {
		dir := internalImport.FindStringSubmatch(quoted)[1]
		if slices.Contains(x.packages, renamed[dir]) {
			return path.Base(dir) + ` "` + module + renamed[dir] + `"`
		}
		return `"` + module + x.resolve(t, dir) + `"`
	})
	write(t, x.root, file, []byte(renamedInStrings.Replace(content)), 0o644)
}

// resolve returns the directory in the tree for one of the release's internal packages. It copies test support and removed
// packages from the release.
func (x *tree) resolve(t *testing.T, dir string) string {
	if known, ok := x.imports[dir]; ok {
		return known
	}
	moved, found := movedTo(dir, x.packages)
	if found && !slices.Contains(supportPackages, path.Base(dir)) {
		x.imports[dir] = moved
		return moved
	}
	x.imports[dir] = dir
	x.addPackage(t, dir)
	return dir
}

// movedTo returns dir if it is among the packages. Otherwise it returns the only package with the same name below the same internal
// folder.
func movedTo(dir string, packages []string) (string, bool) {
	if slices.Contains(packages, dir) {
		return dir, true
	}
	owner, _, _ := strings.Cut(dir, "internal/")
	candidates := slices.DeleteFunc(slices.Clone(packages), func(p string) bool {
		return !strings.HasPrefix(p, owner+"internal/") || path.Base(p) != path.Base(dir)
	})
	if len(candidates) != 1 {
		return "", false
	}
	return candidates[0], true
}

func TestMovedTo(t *testing.T) {
	packages := []string{"internal/view/problems", "router/internal/base/ring", "router/internal/server/report", "internal/a/twice", "internal/b/twice"}
	for dir, want := range map[string]string{
		"router/internal/base/ring": "router/internal/base/ring",
		"router/internal/ring":      "router/internal/base/ring",
		"internal/problems":         "internal/view/problems",
		"cmd/internal/report":       "",
		"internal/twice":            "",
	} {
		if got, found := movedTo(dir, packages); got != want || found != (want != "") {
			t.Errorf("movedTo(%s) = %q, want %q", dir, got, want)
		}
	}
}

func (x *tree) linkLibraries(t *testing.T) {
	for _, dir := range npmFolders {
		installed, err := filepath.Abs(filepath.Join(repository, dir, "node_modules"))
		must.Succeed(t, err)
		err = os.Symlink(installed, filepath.Join(x.root, dir, "node_modules"))
		// ErrNotExist is expected if the release does not have this directory.
		if !errors.Is(err, fs.ErrNotExist) {
			must.Succeed(t, err)
		}
	}
}

// hasTest reports whether the release contains the test function or the file that a correction names.
func (x *tree) hasTest(t *testing.T, c correction) bool {
	at := slices.IndexFunc(x.suites, func(dir string) bool { return path.Base(dir) == c.suite })
	function, _, _ := strings.Cut(c.test, "/")
	return at >= 0 && slices.ContainsFunc(filesBelow(t, x.release, x.suites[at]), func(file string) bool {
		return path.Base(file) == c.test || strings.Contains(string(read(t, x.release, file)), "\nfunc "+function+"(")
	})
}

// filesBelow returns the regular files in the directory name, recursively. If name is a file, it returns only that file.
func filesBelow(t *testing.T, root, name string) (files []string) {
	must.Succeed(t, fs.WalkDir(os.DirFS(root), name, func(file string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			files = append(files, file)
		}
		return err
	}))
	return files
}

func copyFile(t *testing.T, from, to, file string) {
	info, err := os.Stat(filepath.Join(from, file))
	must.Succeed(t, err)
	write(t, to, file, read(t, from, file), info.Mode().Perm())
}

func read(t *testing.T, root, file string) []byte {
	content, err := os.ReadFile(filepath.Join(root, file))
	must.Succeed(t, err)
	return content
}

func write(t *testing.T, root, file string, content []byte, mode fs.FileMode) {
	name := filepath.Join(root, file)
	must.Succeed(t, os.MkdirAll(filepath.Dir(name), 0o755))
	must.Succeed(t, os.WriteFile(name, content, mode))
}
