package wamp

import (
	"encoding/base64"
	"encoding/binary"
	"slices"
)

// base64Pairs maps twelve bits to their two characters of base64, the first one in the low byte.
var base64Pairs = func() (pairs [1 << 12]uint16) {
	const alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
	for n := range pairs {
		pairs[n] = uint16(alphabet[n>>6]) | uint16(alphabet[n&63])<<8
	}
	return pairs
}()

// appendBase64 is a faster base64.StdEncoding.AppendEncode, which encodes six bytes at once.
func appendBase64(dst, data []byte) []byte {
	dst = slices.Grow(dst, base64.StdEncoding.EncodedLen(len(data)))
	for ; len(data) >= 8; data = data[6:] {
		x := binary.BigEndian.Uint64(data)
		text := uint64(base64Pairs[x>>52]) | uint64(base64Pairs[x>>40&0xfff])<<16 |
			uint64(base64Pairs[x>>28&0xfff])<<32 | uint64(base64Pairs[x>>16&0xfff])<<48
		dst = binary.LittleEndian.AppendUint64(dst, text)
	}
	return base64.StdEncoding.AppendEncode(dst, data)
}
