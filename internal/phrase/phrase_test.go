package phrase

import (
	"slices"
	"testing"
)

func TestCount(t *testing.T) {
	for n, want := range map[uint64]string{
		0:         "0 open calls",
		1:         "1 open call",
		2:         "2 open calls",
		1<<32 + 1: "4294967297 open calls",
	} {
		if got := Count(n, "open call"); got != want {
			t.Errorf("Count(%d) = %q, want %q", n, got, want)
		}
	}
}

func TestAtMost(t *testing.T) {
	names := []string{"a", "b", "c"}
	for limit, want := range map[int]string{1: "a and 2 more", 2: "a, b and 1 more", 3: "a, b, c"} {
		if got := AtMost(names, limit); got != want {
			t.Errorf("AtMost(%q, %d) = %q, want %q", names, limit, got, want)
		}
	}
}

func TestWrap(t *testing.T) {
	for text, want := range map[string][]string{
		"":                     {""},
		" one\r\n\ttwo  six ":  {"one two", "six"},
		"a com.example.add to": {"a", "com.example.add", "to"},
		"für für":              {"für für"},
	} {
		if got := Wrap(text, 7); !slices.Equal(got, want) {
			t.Errorf("Wrap(%q, 7) = %q, want %q", text, got, want)
		}
	}
}
