package cel

import (
	"strings"
	"testing"
)

// Errors propagate through operators as in CEL. The tests of package schemas compare the CRDs' rules with the API server, and this
// test covers the cases that no rule reaches.

func TestErrorsAreAbsorbedAsInCEL(t *testing.T) {
	t.Parallel()
	self := map[string]any{"list": []any{map[string]any{}, map[string]any{"n": int64(1)}}}
	for source, want := range map[string]string{
		"self.missing || true":              "true",
		"self.missing || false":             "error",
		"self.missing && false":             "false",
		"self.missing && true":              "error",
		"true && self.missing":              "error",
		"self.missing != 1":                 "error",
		"self.missing in [1]":               "error",
		"1 in [1, self.missing]":            "error",
		"self.missing ? true : true":        "error",
		"has(self.missing.n)":               "error",
		"self.list[2].n == 1":               "error",
		"self.list.exists(e, e.n == 1)":     "true",
		"self.list.exists(e, e.n == 2)":     "error",
		"self.list.all(e, e.n == 1)":        "error",
		"self.list.all(e, e.n == 2)":        "false",
		"self.list.exists_one(e, e.n == 1)": "error",
		"self.list.map(e, e.n).size() == 2": "error",
		"self['missing'] == 1":              "error",
		"self.list[1]['n'] + 2 == 3":        "true",
		"true || false && false":            "true",
		`'\'ä\\'.size() == 3`:               "true",
	} {
		holds := func(source string) bool {
			program, err := Compile(source)
			if err != nil {
				t.Fatal(err)
			}
			return program.Holds(self)
		}
		got := "error"
		if holds(source) {
			got = "true"
		} else if holds("!(" + source + ")") {
			got = "false"
		}
		if got != want {
			t.Errorf("%s: result = %s, want %s", source, got, want)
		}
	}
}

func TestCompileNamesWhatIsNotSupported(t *testing.T) {
	t.Parallel()
	for source, want := range map[string]string{
		"self * 1 > 2":        `"*"`,
		"self.endsWith('a')":  `"endsWith"`,
		"self.all(a, a) && a": `"a"`,
		"self > 1.5":          `"5"`,
		"self.?name":          `"?"`,
		`self == "a"`:         `"\""`,
		"(self":               `"the end"`,
	} {
		_, err := Compile(source)
		if err == nil || !strings.Contains(err.Error(), want+" is not supported") {
			t.Errorf("%s: got %v, want an error about %s", source, err, want)
		}
	}
}
