//go:build !amd64 || purego

package scan

// JSON validates the list or dictionary that begins at b[at], and returns the offset after it, or Unsure.
func JSON(b []byte, at int) int { return PortableJSON(b, at) }
