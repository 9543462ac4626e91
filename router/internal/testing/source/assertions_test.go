// Package source checks rules for the router's source code.
package source

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const (
	module = "github.com/wamp-operator/wamp-operator"
	// maxAssertions allows for the methods that only some net.Conn have, and for the handles that the registry stores for the
	// layers above it.
	maxAssertions = 15
)

// A method that is found by type assertion turns its feature off silently when its signature changes.
func TestRouterHasFewAssertionsToItsOwnInterfaces(t *testing.T) {
	fset := token.NewFileSet()
	own := ownPackages{}
	var found []string
	for _, listed := range routerPackages(t) {
		var files []*ast.File
		for _, name := range listed.GoFiles {
			file, err := parser.ParseFile(fset, filepath.Join(listed.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, file)
		}
		// The names of other modules and of the standard library stay unresolved, so that nothing has to be compiled.
		config := types.Config{Importer: own, IgnoreFuncBodies: true, Error: func(error) {}}
		pkg, _ := config.Check(listed.ImportPath, fset, files, nil)
		own[listed.ImportPath] = pkg
		for _, asserted := range assertedTypes(files) {
			if isOwnInterface(fset, pkg, asserted) {
				found = append(found, fmt.Sprintf("%s: %s", fset.Position(asserted.Pos()), types.ExprString(asserted)))
			}
		}
	}
	list := strings.Join(found, "\n")
	if !strings.Contains(list, ": socket.HalfCloser") {
		t.Fatalf("the transport's assertion to socket.HalfCloser was not found, so the count is wrong:\n%s", list)
	}
	if len(found) > maxAssertions {
		t.Fatalf("%d type assertions to our own interfaces, want at most %d; declare the method in the interface instead:\n%s",
			len(found), maxAssertions, list)
	}
	t.Logf("%d type assertions:\n%s", len(found), list)
}

type listedPackage struct {
	ImportPath, Dir string
	GoFiles         []string
}

// routerPackages returns the packages of this module that the server and the Go client link, each after those that it imports.
func routerPackages(t *testing.T) []listedPackage {
	list := exec.CommandContext(t.Context(), "go", "list", "-deps", "-json=ImportPath,Dir,GoFiles", module+"/router", module+"/router/client/...")
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	var all []listedPackage
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var p listedPackage
		if err := decoder.Decode(&p); err != nil {
			t.Fatal(err)
		}
		if strings.HasPrefix(p.ImportPath, module+"/") {
			all = append(all, p)
		}
	}
	return all
}

// ownPackages is a types.Importer of the packages that have been checked, by import path.
type ownPackages map[string]*types.Package

func (own ownPackages) Import(path string) (*types.Package, error) {
	if own[path] == nil {
		return nil, fmt.Errorf("%s is not a package of this module", path)
	}
	return own[path], nil
}

// assertedTypes returns the types in type assertions, and in the cases of type switches.
func assertedTypes(files []*ast.File) (all []ast.Expr) {
	for _, file := range files {
		for node := range ast.Preorder(file) {
			switch node := node.(type) {
			case *ast.TypeAssertExpr:
				if node.Type != nil {
					all = append(all, node.Type)
				}
			case *ast.TypeSwitchStmt:
				for _, clause := range node.Body.List {
					all = append(all, clause.(*ast.CaseClause).List...)
				}
			}
		}
	}
	return all
}

// isOwnInterface reports whether e is an interface literal, or names an interface that a package of this module declares.
func isOwnInterface(fset *token.FileSet, pkg *types.Package, e ast.Expr) bool {
	if _, literal := e.(*ast.InterfaceType); literal {
		return true
	}
	info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}}
	if types.CheckExpr(fset, pkg, e.Pos(), e, info) != nil {
		return false
	}
	named, ok := types.Unalias(info.TypeOf(e)).(*types.Named)
	return ok && named.Obj().Pkg() != nil && types.IsInterface(named)
}
