//go:build !amd64 || purego

package scan

// JSON validates the list or dictionary that begins at b[at], and returns the offset after it, or Unsure.
func JSON(b []byte, at int) int { return PortableJSON(b, at) }

// LiteralPrefix returns the size of a prefix of b that has no quote, backslash or control character. The prefix need not be the
// longest, and may be empty.
func LiteralPrefix([]byte) int { return 0 }
