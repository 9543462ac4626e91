package scan

import (
	"encoding/binary"
	"math/bits"
	"unicode/utf8"
)

// plainStringByte marks the bytes of a string that need no further check.
var plainStringByte = func() (t [256]bool) {
	for c := ' '; c < utf8.RuneSelf; c++ {
		t[c] = c != '"' && c != '\\'
	}
	return t
}()

// PortableJSON is the implementation of the function [JSON] without vector instructions.
//
// It is a state machine with a label for each state. So each state has branches of its own, which the
// processor predicts well for records that repeat their shape.
func PortableJSON(b []byte, at int) int {
	i, n := uint(at), uint(len(b))
	open := uint64(1) // a bit stack of open containers below a sentinel bit: 1 is a dictionary, 0 a list
	var c byte

value:
	if i >= n {
		return Unsure
	}
	c = b[i]
	i++
	switch {
	case c == '"':
		for i+8 <= n {
			if marks := specialByteMask(word(b, i)); marks != 0 {
				i += uint(bits.TrailingZeros64(marks)) / 8
				break
			}
			i += 8
		}
		if i < n && b[i] == '"' {
			i++
		} else {
			i = restOfString(b, i)
		}
	case c-'1' < 9:
		i = skipDigits(b, i)
		goto fraction
	case c == '{':
		if open >= 1<<MaxDepth {
			return Unsure
		}
		open = open<<1 | 1
		if i = skipSpace(b, i); i < n && b[i] == '}' {
			goto next
		}
		goto key
	case c == '[':
		if open >= 1<<MaxDepth {
			return Unsure
		}
		open <<= 1
		if i = skipSpace(b, i); i < n && b[i] == ']' {
			goto next
		}
		goto value
	case c == 't' && n-i >= 3 && string(b[i:i+3]) == "rue", c == 'n' && n-i >= 3 && string(b[i:i+3]) == "ull":
		i += 3
	case c == 'f' && n-i >= 4 && string(b[i-1:i+4]) == "false":
		i += 4
	case c == '0':
		goto fraction
	case isSpace(c), c == '-' && i < n && b[i]-'0' < 10:
		goto value
	default:
		return Unsure
	}

next:
	if i >= n {
		return Unsure
	}
	c = b[i]
	i++
	switch {
	case c == ',':
		if open&1 == 0 {
			goto value
		}
	case c == ']'+byte(open&1)*('}'-']'):
		if open >>= 1; open == 1 {
			return int(i)
		}
		goto next
	case isSpace(c):
		goto next
	default:
		return Unsure
	}

key:
	if i >= n || b[i] != '"' {
		if i = skipSpace(b, i); i >= n || b[i] != '"' {
			return Unsure
		}
	}
	for i++; i < n && plainStringByte[b[i]]; {
		i++
	}
	if i < n && i+1 < n && b[i] == '"' && b[i+1] == ':' {
		i += 2
		goto value
	}
	if i = skipSpace(b, restOfString(b, i)); i >= n || b[i] != ':' {
		return Unsure
	}
	i++
	goto value

fraction:
	if i < n && (b[i] == '.' || b[i]|0x20 == 'e') {
		i = restOfNumber(b, i)
	}
	goto next
}

// restOfNumber returns the offset behind an optional fraction and exponent, or len(b) if they are malformed.
func restOfNumber(b []byte, i uint) uint {
	n := uint(len(b))
	if i < n && b[i] == '.' {
		if i++; i >= n || b[i]-'0' > 9 {
			return n
		}
		i = skipDigits(b, i+1)
	}
	if i < n && b[i]|0x20 == 'e' {
		if i++; i < n && (b[i] == '+' || b[i] == '-') {
			i++
		}
		if i >= n || b[i]-'0' > 9 {
			return n
		}
		i = skipDigits(b, i+1)
	}
	return i
}

func word(b []byte, i uint) uint64 { return binary.LittleEndian.Uint64(b[i : i+8]) }

// specialByteMask returns a mask with the top bit set in the first byte of x that is a quote, a backslash, a control character or
// not ASCII. Bits of later bytes may be wrong.
func specialByteMask(x uint64) uint64 {
	return ((x ^ 2*ones - '!'*ones) | (x ^ '\\'*ones - ones) | x) & highs // the first term maps a quote to 0x20
}

func isSpace(c byte) bool { return c <= ' ' && (c == ' ' || c == '\n' || c == '\t' || c == '\r') }

func skipSpace(b []byte, i uint) uint {
	for i < uint(len(b)) && isSpace(b[i]) {
		i++
	}
	return i
}

func skipDigits(b []byte, i uint) uint {
	for i < uint(len(b)) && b[i]-'0' < 10 {
		i++
	}
	return i
}

// restOfString returns the offset behind the closing quote, or len(b) if the string is malformed.
func restOfString(b []byte, i uint) uint {
	n := uint(len(b))
	for i < n {
		switch c := b[i]; {
		case c == '"':
			return i + 1
		case c == '\\':
			size := Escape(b[i:])
			if size == 0 {
				return n
			}
			i += uint(size)
		case c < ' ':
			return n
		case c >= utf8.RuneSelf:
			_, size := utf8.DecodeRune(b[i:])
			if size == 1 {
				return n
			}
			i += uint(size)
		case i+8 <= n:
			i += uint(bits.TrailingZeros64(specialByteMask(word(b, i)))) / 8
		default:
			i++
		}
	}
	return n
}

// Escape returns the length of the JSON escape that b begins with, or 0 if it is malformed.
func Escape(b []byte) int {
	if len(b) < 2 {
		return 0
	}
	switch b[1] {
	case '"', '\\', '/', 'b', 'f', 'n', 'r', 't':
		return 2
	case 'u':
		if len(b) < 6 {
			return 0
		}
		for _, c := range b[2:6] {
			if (c < '0' || c > '9') && (c < 'a' || c > 'f') && (c < 'A' || c > 'F') {
				return 0
			}
		}
		return 6
	}
	return 0
}
