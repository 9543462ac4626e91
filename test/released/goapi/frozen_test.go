package goapi

import (
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// compatibilityNote is part of the package comment of each importable package that is not for users.
const compatibilityNote = "This package is not a public API. Its released names keep working."

// forUsers reports whether a package may gain exported names. All other importable packages are frozen.
func forUsers(importPath string) bool {
	path := strings.TrimPrefix(importPath, module+"/")
	return strings.HasPrefix(path+"/", "api/") || strings.HasPrefix(path+"/", "router/client/") || path == "router" || path == "router/wamp"
}

func TestFrozenPackages(t *testing.T) {
	now := currentSource(t)

	t.Run("no new names", func(t *testing.T) {
		records, err := filepath.Glob(filepath.Join("../testdata/v*", recordFile))
		must.Succeed(t, err)
		var released []*types.Package
		for _, record := range records {
			released = append(released, readRecord(t, record)...)
		}
		listed := listedNames(t)
		for _, name := range newNames(released, now) {
			if !slices.Contains(listed, name) {
				t.Errorf("%s is a new exported name outside api, router, router/client and router/wamp: "+
					"unexport it, move it to an internal package, or add it to %s if another package needs it", name, namesFile)
			}
		}
		exported := frozenNames(now)
		for _, name := range listed {
			if !exported[name] {
				t.Errorf("%s lists %s, which is not exported", namesFile, name)
			}
		}
	})

	t.Run("package comments", func(t *testing.T) {
		for _, p := range now {
			dir := filepath.Join(*source, strings.TrimPrefix(p.Path(), module))
			if !forUsers(p.Path()) && !strings.Contains(packageComment(t, dir), compatibilityNote) {
				t.Errorf("the package comment of %s lacks %q", p.Path(), compatibilityNote)
			}
		}
	})
}

// namesFile lists the new exported names that frozen packages may have because another package of the module needs them.
const namesFile = "exported.txt"

// listedNames returns the names in namesFile.
func listedNames(t *testing.T) (names []string) {
	content, err := os.ReadFile(namesFile)
	must.Succeed(t, err)
	for line := range strings.Lines(string(content)) {
		name := strings.TrimSpace(line)
		if name == "" || name[0] == '#' {
			continue
		}
		if len(names) > 0 && name <= names[len(names)-1] {
			t.Errorf("%s is not sorted at %s", namesFile, name)
		}
		names = append(names, name)
	}
	return names
}

// packageComment returns the package comments of the files in dir, as one line.
func packageComment(t *testing.T, dir string) string {
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	must.Succeed(t, err)
	var words []string
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.PackageClauseOnly|parser.ParseComments)
		must.Succeed(t, err)
		words = append(words, strings.Fields(file.Doc.Text())...)
	}
	return strings.Join(words, " ")
}

// newNames returns the exported names of frozen packages that no released package has, sorted.
func newNames(released, now []*types.Package) []string {
	names := frozenNames(now)
	for name := range frozenNames(released) {
		delete(names, name)
	}
	return slices.Sorted(maps.Keys(names))
}

// frozenNames returns the exported names of frozen packages, with the fields and methods of their types.
func frozenNames(packages []*types.Package) map[string]bool {
	names := map[string]bool{}
	for _, p := range packages {
		if forUsers(p.Path()) {
			continue
		}
		for _, name := range p.Scope().Names() {
			object := p.Scope().Lookup(name)
			if !object.Exported() {
				continue
			}
			qualified := strings.TrimPrefix(fullName(object), module+"/")
			names[qualified] = true
			if _, isType := object.(*types.TypeName); !isType {
				continue
			}
			for _, member := range fieldsAndMethods(object.Type()) {
				if isFrozenMember(member) {
					names[qualified+"."+member.Name()] = true
				}
			}
		}
	}
	return names
}

// isFrozenMember reports whether an exported field or method is declared in a frozen package. A member that comes from a
// public package or another module, through an alias or embedding, is not.
func isFrozenMember(member types.Object) bool {
	if !member.Exported() || member.Pkg() == nil {
		return false
	}
	path := member.Pkg().Path()
	return strings.HasPrefix(path, module+"/") && !forUsers(path)
}

// fieldsAndMethods returns the fields and methods of t, promoted ones included.
func fieldsAndMethods(t types.Type) []types.Object {
	members := fields(t, map[*types.Struct]bool{})
	if !types.IsInterface(t) {
		t = types.NewPointer(t)
	}
	for method := range types.NewMethodSet(t).Methods() {
		members = append(members, method.Obj())
	}
	return members
}

// fields returns the fields of t and of the structs that t embeds. seen ends the recursion.
func fields(t types.Type, seen map[*types.Struct]bool) []types.Object {
	if pointer, ok := t.Underlying().(*types.Pointer); ok {
		t = pointer.Elem()
	}
	structure, ok := t.Underlying().(*types.Struct)
	if !ok || seen[structure] {
		return nil
	}
	seen[structure] = true
	var all []types.Object
	for field := range structure.Fields() {
		all = append(all, field)
		if field.Embedded() {
			all = append(all, fields(field.Type(), seen)...)
		}
	}
	return all
}

func TestNewNamesAreFound(t *testing.T) {
	record := filepath.Join(t.TempDir(), recordFile)
	writeRecord(t, record, loadCode(t, map[string]string{
		"router":        "type Config struct{}",
		"router/dealer": `import r "` + module + `/router"; type Config = r.Config; type S struct{}; type I interface{}; type Moved struct{ Kept int }`,
	}))
	got := newNames(readRecord(t, record), loadCode(t, map[string]string{
		"api/v2":                "var New int",
		"router":                "type Config struct{ New int }",
		"router/client":         "var New int",
		"router/internal/moved": "type Moved struct{ Kept, New int }",
		"router/other":          "const New = 1",
		"router/dealer": `import r "` + module + `/router"; import m "` + module + `/router/internal/moved"
			type Config = r.Config
			type Moved = m.Moved
			type S struct{ Field, private int; *embedded }
			type embedded struct{ Promoted int }
			type I interface{ Method() }
			func (*S) Method() {}
			func New() {}
			func private() {}`,
	}))
	want := []string{
		"router/dealer.I.Method", "router/dealer.Moved.New", "router/dealer.New", "router/dealer.S.Field",
		"router/dealer.S.Method", "router/dealer.S.Promoted", "router/other.New",
	}
	if !slices.Equal(got, want) {
		t.Errorf("newNames() = %q, want %q", got, want)
	}
}
