package released

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"reflect"
	"regexp"
	"strings"
	"testing"
)

const apiPackage = "github.com/wamp-operator/wamp-operator/api/v1alpha1"

// goAPI returns a line for each exported constant, function, type, field and method of the Go API.
func goAPI(t *testing.T) (api []string) {
	command := exec.Command("go", "list", "-export", "-deps", "-json=ImportPath,Export", "./api/...")
	command.Dir, command.Stderr = root, os.Stderr
	out, err := command.Output()
	if err != nil {
		t.Fatal(err)
	}
	exports := map[string]string{}
	for decoder := json.NewDecoder(bytes.NewReader(out)); ; {
		var p struct{ ImportPath, Export string }
		if err := decoder.Decode(&p); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		exports[p.ImportPath] = p.Export
	}
	load := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	for path := range exports {
		if path != apiPackage && !strings.HasPrefix(path, apiPackage+"/") || strings.Contains(path, "/internal") {
			continue
		}
		p, err := load.Import(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range p.Scope().Names() {
			if o := p.Scope().Lookup(name); o.Exported() {
				api = append(api, describe(o)...)
			}
		}
	}
	return api
}

// qualified is a types.Qualifier that names a package by its path relative to the API package.
func qualified(p *types.Package) string {
	if p.Path() == apiPackage {
		return "v1alpha1"
	}
	return strings.TrimPrefix(p.Path(), apiPackage+"/")
}

func describe(o types.Object) []string {
	name := qualified(o.Pkg()) + "." + o.Name()
	write := func(t types.Type) string { return types.TypeString(unnamed(t), qualified) }
	switch o := o.(type) {
	case *types.Const:
		return []string{fmt.Sprintf("const %s %s = %s", name, write(o.Type()), o.Val().ExactString())}
	case *types.TypeName:
		if o.IsAlias() {
			return []string{fmt.Sprintf("alias %s = %s", name, write(types.Unalias(o.Type())))}
		}
		api := []string{fmt.Sprintf("type %s %s", name, kind(o.Type().Underlying(), write))}
		if s, is := o.Type().Underlying().(*types.Struct); is {
			for i := range s.NumFields() {
				if f := s.Field(i); f.Exported() {
					api = append(api, fmt.Sprintf("field %s.%s %s json:%q", name, f.Name(), write(f.Type()), reflect.StructTag(s.Tag(i)).Get("json")))
				}
			}
		}
		methods := types.NewMethodSet(types.NewPointer(o.Type()))
		for i := range methods.Len() {
			if m := methods.At(i).Obj(); m.Exported() && strings.HasPrefix(m.Pkg().Path(), apiPackage) {
				api = append(api, fmt.Sprintf("method %s.%s%s", name, m.Name(), strings.TrimPrefix(write(m.Type()), "func")))
			}
		}
		return api
	}
	return []string{fmt.Sprintf("%s %s %s", strings.ToLower(strings.TrimPrefix(reflect.TypeOf(o).Elem().Name(), "*")), name, write(o.Type()))}
}

// unnamed returns a function's type without the names of parameters, which callers do not see.
func unnamed(t types.Type) types.Type {
	f, is := t.(*types.Signature)
	if !is {
		return t
	}
	strip := func(tuple *types.Tuple) *types.Tuple {
		var vars []*types.Var
		for v := range tuple.Variables() {
			vars = append(vars, types.NewVar(token.NoPos, nil, "", unnamed(v.Type())))
		}
		return types.NewTuple(vars...)
	}
	return types.NewSignatureType(nil, nil, nil, strip(f.Params()), strip(f.Results()), f.Variadic())
}

// kind formats an underlying type. It omits a struct's fields, because a struct may gain fields.
func kind(t types.Type, write func(types.Type) string) string {
	if _, is := t.(*types.Struct); is {
		return "struct"
	}
	return write(t)
}

// renamed replaces the type names in api with the targets of the aliases in now. A renamed type that keeps an alias for its released
// name then compares as unchanged.
func renamed(api, now []string) []string {
	names := map[string]string{}
	for _, line := range now {
		if alias, ok := strings.CutPrefix(line, "alias "); ok {
			name, target, _ := strings.Cut(alias, " = ")
			names[name] = target
		}
	}
	out := make([]string, len(api))
	for i, line := range api {
		out[i] = line
		if !strings.HasPrefix(line, "alias ") {
			out[i] = typeName.ReplaceAllStringFunc(line, func(name string) string {
				if target, ok := names[name]; ok {
					return target
				}
				return name
			})
		}
	}
	return out
}

var typeName = regexp.MustCompile(`\bv1alpha1\.\w+`)
