package wamp

import (
	"slices"

	"github.com/segmentio/asm/base64"
)

// appendBase64 is the standard library's StdEncoding.AppendEncode, with vector instructions.
func appendBase64(dst, data []byte) []byte {
	start := len(dst)
	size := base64.StdEncoding.EncodedLen(len(data))
	dst = slices.Grow(dst, size)[:start+size]
	base64.StdEncoding.Encode(dst[start:], data)
	return dst
}

// appendFromBase64 is the standard library's StdEncoding.AppendDecode, with vector instructions.
func appendFromBase64(dst, text []byte) ([]byte, error) {
	start := len(dst)
	size := base64.StdEncoding.DecodedLen(len(text))
	dst = slices.Grow(dst, size)
	n, err := base64.StdEncoding.Decode(dst[start:start+size], text)
	return dst[:start+n], err
}
