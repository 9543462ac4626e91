//go:build !amd64 || purego

package scan

// JSON checks the list or dictionary that begins at b[at].
func JSON(b []byte, at int) int { return PortableJSON(b, at) }
