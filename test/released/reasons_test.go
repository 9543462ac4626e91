package released

import (
	"go/ast"
	"go/parser"
	"go/token"
	"strconv"
	"strings"
	"testing"
)

// reasons returns the condition types, and the reasons of conditions and events, each with the package that
// declares it: these are constants with names that begin with Condition and Reason.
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
					for prefix, kind := range map[string]string{"Condition": "condition", "Reason": "reason"} {
						if !strings.HasPrefix(name.Name, prefix) || i >= len(spec.Values) {
							continue
						}
						if literal, is := spec.Values[i].(*ast.BasicLit); is {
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
