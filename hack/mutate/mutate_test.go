package main

import (
	"go/parser"
	"go/token"
	"slices"
	"strings"
	"testing"
)

func TestEachOperandAndComparisonGetsItsMutants(t *testing.T) {
	r := &rewriter{files: token.NewFileSet()}
	source, err := r.rewrite("p.go", `package p

func f() bool {
	if a || (b && !c) {
		return !t.Before(u)
	}
	switch {
	case any(func() bool { return n == 1 }):
	}
	return n < 2
}`)
	if err != nil {
		t.Fatal(err)
	}
	_, err = parser.ParseFile(token.NewFileSet(), "p.go", source, 0)
	if err != nil {
		t.Fatalf("a mutant does not parse: %v\n%s", err, source)
	}
	want := []string{"f: shift t.Before(u)", "f: shift n < 2"}
	for _, operand := range []string{"a", "b", "!c", "(b && !c)", "n == 1", "any(func() bool { return n == 1 })", "n < 2"} {
		want = append(want, "f: negate "+operand, "f: drop "+operand)
	}
	var got []string
	for _, m := range r.mutants {
		got = append(got, m.name)
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("mutants = %q, want %q", got, want)
	}
}

func TestSurvivorsMustBeFewAndListed(t *testing.T) {
	survivors := []mutant{{name: "f: drop a"}}
	for want, err := range map[string]error{
		"less than 95 %":  checkSurvivors(19, survivors, []string{"f: drop a"}),
		"survived: f: dr": checkSurvivors(20, survivors, nil),
		"but no survivor": checkSurvivors(20, nil, []string{"f: drop a"}),
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("checkSurvivors = %v, want %q", err, want)
		}
	}
	err := checkSurvivors(20, survivors, []string{"f: drop a"})
	if err != nil {
		t.Error(err)
	}
}
