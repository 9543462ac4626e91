package httpapi

import "testing"

func TestQuotedAttributes(t *testing.T) {
	for value, want := range map[string]string{
		`"a b"`:           `a b`,
		`"a \"b\" \\ \n"`: `a "b" \ n`,
		`"%C3%BC"`:        `ü`,
		`"100%"`:          `100%`,
		`""`:              ``,
		`%22a%22`:         `"a"`,
		`"a" and "b"`:     `"a" and "b"`,
		`"a\"`:            `"a\"`,
		`"`:               `"`,
	} {
		if got := decodeAttribute("Ce-Subject", value); got != want {
			t.Errorf("%s is read as %s, want %s", value, got, want)
		}
		if got := decodeAttribute("If-Match", value); got != value {
			t.Errorf("%s in another header is read as %s", value, got)
		}
	}
}
