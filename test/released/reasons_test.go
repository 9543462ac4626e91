package released

import (
	"go/ast"
	"go/parser"
	"go/token"
	"strconv"
	"strings"
	"testing"
)

// reasons returns the condition types, and the reasons of conditions and events. These are the string constants,
// exported or not, whose names begin with "condition" or "reason".
func reasons(t *testing.T) (all []string) {
	for _, file := range sources(t, "./cmd/wamp-operator") {
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, declaration := range parsed.Decls {
			constants, is := declaration.(*ast.GenDecl)
			if !is || constants.Tok != token.CONST {
				continue
			}
			for _, spec := range constants.Specs {
				spec := spec.(*ast.ValueSpec)
				for i, name := range spec.Names {
					for _, kind := range []string{"condition", "reason"} {
						if !strings.HasPrefix(strings.ToLower(name.Name), kind) || i >= len(spec.Values) {
							continue
						}
						if literal, is := spec.Values[i].(*ast.BasicLit); is && literal.Kind == token.STRING {
							value, err := strconv.Unquote(literal.Value)
							if err != nil {
								t.Fatal(err)
							}
							all = append(all, kind+" "+value)
						}
					}
				}
			}
		}
	}
	return all
}
