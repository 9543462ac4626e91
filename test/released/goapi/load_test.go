package goapi

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/gcexportdata"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

const module = "github.com/wamp-operator/wamp-operator"

type listedPackage struct {
	ImportPath, Name, Dir, Export string
	GoFiles, Imports              []string
}

func goList(t *testing.T, dir string, args ...string) (all []listedPackage) {
	command := exec.CommandContext(t.Context(), "go", append([]string{"list"}, args...)...)
	command.Dir, command.Stderr = dir, os.Stderr
	out, err := command.Output()
	must.Succeed(t, err)
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var p listedPackage
		must.Succeed(t, decoder.Decode(&p))
		all = append(all, p)
	}
	return all
}

// sourceImporter is a types.Importer that returns packages type-checked from source, and falls back to compiled export data.
type sourceImporter struct {
	checked  map[string]*types.Package
	compiled types.Importer
}

func (i sourceImporter) Import(path string) (*types.Package, error) {
	if p := i.checked[path]; p != nil {
		return p, nil
	}
	return i.compiled.Import(path)
}

// loadSource returns the importable packages of the module in dir that export anything.
// It reads their files itself, so that a change invalidates the cached test result.
func loadSource(t *testing.T, dir string) (importable []*types.Package) {
	foreign := func(path string) bool { return !strings.HasPrefix(path, module+"/") }
	// With -deps, go list prints each package after its dependencies, which is the order needed for type checking.
	own := goList(t, dir, "-deps", "-json=ImportPath,Name,Dir,GoFiles,Imports", "./...")
	own = slices.DeleteFunc(own, func(p listedPackage) bool {
		return foreign(p.ImportPath) || p.Name == "main" || strings.HasPrefix(p.ImportPath, module+"/cmd/") && internal(p.ImportPath)
	})
	args := []string{"-export", "-json=ImportPath,Export"}
	for _, p := range own {
		for _, path := range p.Imports {
			if foreign(path) && !slices.Contains(args, path) {
				args = append(args, path)
			}
		}
	}
	exports := map[string]string{}
	for _, p := range goList(t, dir, args...) {
		exports[p.ImportPath] = p.Export
	}
	fset := token.NewFileSet()
	imports := sourceImporter{
		checked:  map[string]*types.Package{},
		compiled: importer.ForCompiler(fset, "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) }),
	}
	for _, p := range own {
		var files []*ast.File
		for _, name := range p.GoFiles {
			file, err := parser.ParseFile(fset, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			must.Succeed(t, err)
			files = append(files, file)
		}
		checked, err := (&types.Config{Importer: imports, IgnoreFuncBodies: true}).Check(withoutGrouping(p.ImportPath), fset, files, nil)
		must.Succeed(t, err)
		imports.checked[p.ImportPath] = checked
		if !internal(p.ImportPath) && slices.ContainsFunc(checked.Scope().Names(), token.IsExported) {
			importable = append(importable, checked)
		}
	}
	return importable
}

func internal(path string) bool { return strings.Contains(path+"/", "/internal/") }

// withoutGrouping returns x/internal/name for x/internal/group/name, and other paths unchanged. Exported signatures
// mention types of internal packages, and apidiff takes the move of such a package for a change of each signature.
// No program outside the module can name the package, so none can notice the move.
func withoutGrouping(importPath string) string {
	parent, below, found := strings.Cut(importPath, "/internal/")
	if !found {
		return importPath
	}
	return parent + "/internal/" + path.Base(below)
}

// writeRecord writes packages in the format of `apidiff -m -w`, compressed and without file names.
func writeRecord(t *testing.T, path string, packages []*types.Package) {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, err := io.WriteString(w, module+"\n")
	must.Succeed(t, err)
	must.Succeed(t, gcexportdata.WriteBundle(w, token.NewFileSet(), packages))
	must.Succeed(t, w.Close())
	must.Succeed(t, os.MkdirAll(filepath.Dir(path), 0o755))
	must.Succeed(t, os.WriteFile(path, out.Bytes(), 0o644))
}

func readRecord(t *testing.T, path string) []*types.Package {
	content, err := os.ReadFile(path)
	must.Succeed(t, err)
	r, err := gzip.NewReader(bytes.NewReader(content))
	must.Succeed(t, err)
	_, err = io.CopyN(io.Discard, r, int64(len(module+"\n")))
	must.Succeed(t, err)
	packages, err := gcexportdata.ReadBundle(r, token.NewFileSet(), map[string]*types.Package{})
	must.Succeed(t, err)
	return packages
}
