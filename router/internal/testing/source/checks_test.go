package source

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// The files check.go of the server verify invariants of private state. They cannot be test files, because the simulation is
// in another package. The linker leaves out a function that the router does not call, but it keeps every exported method.
func TestInvariantChecksAreLeftOutOfTheRouter(t *testing.T) {
	fset := token.NewFileSet()
	functions := 0
	for _, listed := range routerPackages(t) {
		if !strings.HasPrefix(listed.ImportPath, module+"/router/internal/") || !slices.Contains(listed.GoFiles, "check.go") {
			continue
		}
		file, err := parser.ParseFile(fset, filepath.Join(listed.Dir, "check.go"), nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, declaration := range file.Decls {
			f, ok := declaration.(*ast.FuncDecl)
			switch {
			case !ok || !f.Name.IsExported():
			case f.Recv == nil:
				functions++
			default:
				t.Errorf("%s: %s is an exported method, which is linked into the router; make it a function", fset.Position(f.Pos()), f.Name)
			}
		}
	}
	if functions == 0 {
		t.Error("no invariant check was found")
	}
}
