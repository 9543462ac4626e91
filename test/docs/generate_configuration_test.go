package docs

import (
	"fmt"
	"go/ast"
	"go/types"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

// routerConfigurationPage returns the fields of a standalone router's files.
func routerConfigurationPage(t *testing.T) string {
	t.Helper()
	files, err := filepath.Glob("../api/v1alpha1/*.go")
	if err != nil {
		t.Fatal(err)
	}
	page := configurationPage{
		Builder: newPage("the comments in api/v1alpha1", "Router configuration",
			"[Run routers without Kubernetes](standalone.md) has an example of both files. Paths are relative to the file's folder."),
		types:      map[string]*ast.TypeSpec{},
		apiAnchors: anchors(read(t, "api.md")),
	}
	for _, file := range files {
		for _, spec := range declarations(t, file) {
			if declared, ok := spec.(*ast.TypeSpec); ok {
				page.types[declared.Name.Name] = declared
			}
		}
	}
	for _, kind := range []string{"RouterConfiguration", "RouterPeers"} {
		fmt.Fprintf(page, "\n## %s\n\n| field | meaning |\n|---|---|\n", kind)
		page.writeFields("", page.types[kind])
	}
	return page.String()
}

type configurationPage struct {
	*strings.Builder

	// types has the types of api/v1alpha1 by name.
	types map[string]*ast.TypeSpec
	// apiAnchors has the headings of api.md. The page links to the types that are described there.
	apiAnchors map[string]bool
}

// writeFields writes a row for each field of a struct type, and for the fields of nested structs.
func (p configurationPage) writeFields(prefix string, of *ast.TypeSpec) {
	fields, ok := of.Type.(*ast.StructType)
	if !ok {
		return
	}
	for _, field := range fields.Fields.List {
		if len(field.Names) == 0 || field.Tag == nil {
			continue
		}
		name, _, _ := strings.Cut(reflect.StructTag(strings.Trim(field.Tag.Value, "`")).Get("json"), ",")
		meaning := cell(strings.TrimPrefix(field.Doc.Text(), field.Names[0].Name))
		inner := p.resolve(field.Type)
		if inner != nil && p.apiAnchors[strings.ToLower(inner.Name.Name)] {
			meaning += fmt.Sprintf(" See [%s](api.md#%s).", inner.Name.Name, strings.ToLower(inner.Name.Name))
			inner = nil
		}
		fmt.Fprintf(p, "| `%s` | %s |\n", prefix+name, strings.TrimPrefix(meaning, ", "))
		if inner != nil {
			p.writeFields(prefix+name+".", inner)
		}
	}
}

// resolve returns the declaration of a field's type, behind a pointer and aliases. It is nil for a type of another package.
func (p configurationPage) resolve(expression ast.Expr) *ast.TypeSpec {
	declared := p.types[strings.TrimPrefix(types.ExprString(expression), "*")]
	if declared != nil && declared.Assign.IsValid() {
		return p.resolve(declared.Type)
	}
	return declared
}
