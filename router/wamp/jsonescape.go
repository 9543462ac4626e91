package wamp

import (
	"encoding/binary"
	"math/bits"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/wamp-operator/wamp-operator/router/wamp/internal/scan"
)

// escapeLetter maps a byte to the letter of its short escape in JSON, or to 0 if it has none. escapedByte is the reverse,
// and also has the slash, which needs no escape.
var (
	escapeLetter = [256]byte{'"': '"', '\\': '\\', '\b': 'b', '\f': 'f', '\n': 'n', '\r': 'r', '\t': 't'}
	escapedByte  = [256]byte{'"': '"', '\\': '\\', 'b': '\b', 'f': '\f', 'n': '\n', 'r': '\r', 't': '\t', '/': '/'}
)

// wordsBeforeVectors is how many words of eight bytes appendLiteral copies before it expects a long text.
const wordsBeforeVectors = 32

// appendLiteral appends the bytes of b before its first quote, backslash or control character, and returns the rest of b.
// It tests eight bytes at once as plainBytes does, but passes bytes beyond ASCII.
func appendLiteral(dst, b []byte) (_, rest []byte) {
	for words := 0; len(b) > 8; words++ {
		if words == wordsBeforeVectors {
			n := scan.LiteralPrefix(b)
			dst = append(dst, b[:n]...)
			b = b[n:]
			continue
		}
		x := binary.LittleEndian.Uint64(b)
		dst = binary.LittleEndian.AppendUint64(dst, x)
		quoteOrControl := (x ^ 2*lowBits) - '!'*lowBits // flipping this bit maps a quote to 0x20
		backslash := (x ^ '\\'*lowBits) - lowBits
		if marks := (quoteOrControl | backslash) &^ x & highBits; marks != 0 {
			n := bits.TrailingZeros64(marks) / 8
			return dst[:len(dst)-8+n], b[n:]
		}
		b = b[8:]
	}
	for len(b) > 0 && b[0] >= ' ' && b[0] != '"' && b[0] != '\\' {
		dst = append(dst, b[0])
		b = b[1:]
	}
	return dst, b
}

// appendEscaped appends valid UTF-8 as the content of a JSON string. It uses the shortest escapes, so that a copy of a
// client's options still fits into a frame between routers.
func appendEscaped(dst, text []byte) []byte {
	const hex = "0123456789abcdef"
	for {
		dst, text = appendLiteral(dst, text)
		if len(text) == 0 {
			return dst
		}
		if c := text[0]; escapeLetter[c] != 0 {
			dst = append(dst, '\\', escapeLetter[c])
		} else {
			dst = append(dst, '\\', 'u', '0', '0', hex[c>>4], hex[c&15])
		}
		text = text[1:]
	}
}

// appendUnescaped appends the text of a valid JSON string. b begins after the opening quote, and rest after the closing one.
func appendUnescaped(dst, b []byte) (_, rest []byte) {
	for {
		dst, b = appendLiteral(dst, b)
		switch {
		case b[0] == '"':
			return dst, b[1:]
		case b[1] == 'u':
			r, size := escapedRune(b)
			dst = utf8.AppendRune(dst, r)
			b = b[size:]
		default:
			dst = append(dst, escapedByte[b[1]])
			b = b[2:]
		}
	}
}

// escapedRune decodes the escape \uXXXX, or the surrogate pair of two such escapes, with which the rest of a valid JSON
// string begins. Half a pair becomes U+FFFD.
func escapedRune(b []byte) (r rune, size int) {
	const one = len(`\uXXXX`)
	r = hexValue(b[2:one])
	if !utf16.IsSurrogate(r) {
		return r, one
	}
	if b[one] == '\\' && b[one+1] == 'u' {
		if r = utf16.DecodeRune(r, hexValue(b[one+2:2*one])); r != utf8.RuneError {
			return r, 2 * one
		}
	}
	return utf8.RuneError, one
}

// hexValue returns the value of valid hexadecimal digits.
func hexValue(digits []byte) (r rune) {
	for _, c := range digits {
		r = r<<4 | rune(c&15+9*(c>>6)) // a letter has bit 6 set, and its low bits count from 1
	}
	return r
}
