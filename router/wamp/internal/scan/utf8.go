package scan

import (
	"unicode/utf8"

	vector "github.com/segmentio/asm/utf8"
)

// minVectorText is the size, in bytes, at which the vector check of UTF-8 becomes faster than the standard library's.
const minVectorText = 32

// ValidUTF8 reports whether b is valid UTF-8.
func ValidUTF8(b []byte) bool {
	if len(b) < minVectorText {
		return utf8.Valid(b)
	}
	return vector.Valid(b)
}
