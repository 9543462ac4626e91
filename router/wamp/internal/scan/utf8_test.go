package scan

import (
	"strings"
	"testing"
	"unicode/utf8"
)

// Each kind of malformed sequence is tried at each offset, because the vector code carries state from one block to the next.
func TestValidUTF8AgreesWithTheStandardLibrary(t *testing.T) {
	t.Parallel()
	sequences := []string{
		"", "é", "温", "😀", "\ufffd", "\U0010ffff",
		"\x80", "\xc3", "\xe6\xb8", "\xf0\x9f\x98", "\xc0\x80", "\xe0\x9f\xbf", "\xf0\x8f\xbf\xbf", "\xed\xa0\x80", "\xf4\x90\x80\x80", "\xff",
	}
	for _, sequence := range sequences {
		for _, filler := range []string{"a", "温"} {
			for before := range 3 * minVectorText {
				for after := range minVectorText + 2 {
					text := []byte(strings.Repeat(filler, before) + sequence + strings.Repeat(filler, after))
					if got, want := ValidUTF8(text), utf8.Valid(text); got != want {
						t.Fatalf("ValidUTF8(%q) = %t, want %t", text, got, want)
					}
				}
			}
		}
	}
}
