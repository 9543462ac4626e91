package protocol

import (
	"go/ast"
	"go/parser"
	"go/token"
	"strconv"
	"testing"
)

func TestSomeSupportedVersionLacksEachFeature(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "protocol.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	for node := range ast.Preorder(file) {
		constant, ok := node.(*ast.ValueSpec)
		if !ok || constant.Names[0].Name == "Oldest" || constant.Names[0].Name == "Current" {
			continue
		}
		version, err := strconv.Atoi(constant.Values[0].(*ast.BasicLit).Value)
		if err != nil || version <= Oldest || version > Current {
			t.Errorf("%s is %d: it must be above Oldest and at most Current, or be removed", constant.Names[0].Name, version)
		}
	}
}
