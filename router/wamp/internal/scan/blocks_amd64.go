//go:build !purego

package scan

import (
	"bytes"
	"math/bits"

	"golang.org/x/sys/cpu"
)

// With AVX2, JSON is checked 64 bytes at a time. classify makes a mask for each class of bytes, and
// checkBlocks does arithmetic on the masks: adding a bit to a run of ones moves it behind the run, which skips
// white space, a string or digits. Only brackets, escapes, literals and less common numbers are visited one
// by one. An atom is a number or a literal.

var hasVectors = cpu.X86.HasAVX2 && cpu.X86.HasPCLMULQDQ && cpu.X86.HasBMI1 && cpu.X86.HasBMI2

// minVectorSize is the input size, in bytes, at which vector instructions become faster than PortableJSON.
const minVectorSize = 160

// JSON validates the list or dictionary that begins at b[at], and returns the offset after it, or Unsure.
func JSON(b []byte, at int) int {
	if hasVectors && len(b)-at >= minVectorSize && b[at+1]|0x20 != '}' { // not [] or {}
		return jsonByBlocks(b, at)
	}
	return PortableJSON(b, at)
}

// block holds bit masks that classify 64 bytes of JSON. Bit i of each field describes byte i.
//
//nolint:unused // assembly uses the fields
type block struct {
	quote, comma, colon, bracket, opening, digit, nonZero, dot, space, backslash uint64

	control   uint64 // bytes that are not allowed in a string
	quoted    uint64 // bytes from each odd-numbered quote up to, but excluding, the next quote
	atomStart uint64
	unchecked uint64 // bytes at which the unvalidated rest of a number or literal begins
}

// grammar is the parser state that checkBlocks carries from one 64-byte block to the next.
//
//nolint:unused // assembly uses the fields
type grammar struct {
	open     uint64 // a stack with one bit for each open container, as in PortableJSON
	inString uint64 // all ones inside a string, and otherwise 0

	atom, dict, comma, colon, opening, key, keyEnd, whole, fraction bool // carry bits from the previous block
}

// classify fills n > 0 blocks from 64*n bytes. It reports whether there are backslashes, control
// characters or bytes beyond ASCII.
//
//go:noescape
func classify(dst *block, src *byte, n int) (unusual bool)

// checkBlocks validates n > 0 blocks, and sets their fields atomStart and unchecked. It returns the offset after the value,
// Unsure, or 0 if the value continues after these blocks.
//
//go:noescape
func checkBlocks(state *grammar, blocks *block, src *byte, n int) (end int)

// skipText returns the size of the blocks, of n at src, before the first that has a quote, a backslash or a control character.
// It reports whether those blocks have bytes beyond ASCII.
//
//go:noescape
func skipText(src *byte, n int) (size int, beyondASCII bool)

// LiteralPrefix returns the size of a prefix of b that has no quote, backslash or control character. The prefix need not be the
// longest, and may be empty.
func LiteralPrefix(b []byte) int {
	if !hasVectors || len(b) < 64 {
		return 0
	}
	size, _ := skipText(&b[0], len(b)/64)
	return size
}

func jsonByBlocks(b []byte, at int) int {
	state := grammar{open: 1, colon: true}
	var blocks [8]block
	var padded [64]byte
	var escaped uint64
	ascii := true
	for i := at; i < len(b); {
		if state.inString != 0 && escaped == 0 { // the middle of a long string changes no state
			size, beyondASCII := skipText(&b[i], (len(b)-i-1)/64) // leaves at least one byte
			i += size
			ascii = ascii && !beyondASCII
		}
		src, n := &b[i], min((len(b)-i)/64, len(blocks))
		if n == 0 {
			padded = blanks
			copy(padded[:], b[i:])
			src, n = &padded[0], 1
		}
		if classify(&blocks[0], src, n) || escaped != 0 {
			ascii = false
			for k := range blocks[:n] {
				escaped = blocks[k].unescape(b[i+64*k:], escaped)
			}
		}
		end := checkBlocks(&state, &blocks[0], src, n)
		if end == Unsure {
			return Unsure
		}
		if end > 0 {
			n, end = (end+63)/64, i+end
		}
		for k := range blocks[:n] {
			m := &blocks[k]
			for rest := m.unchecked; rest != 0; rest &= rest - 1 {
				if !restOfAtom(b, uint(i+bits.TrailingZeros64(rest)), rest&-rest&m.atomStart != 0) {
					return Unsure
				}
			}
			i += 64
		}
		if end > 0 {
			if !ascii && !ValidUTF8(b[at:end]) {
				return Unsure
			}
			return end
		}
	}
	return Unsure
}

var blanks = [64]byte(bytes.Repeat([]byte{' '}, 64))

// unescape removes escaped quotes from the block's masks, and marks malformed escapes in blk.control. b begins with the
// block's bytes. escaped is 1 if the first byte follows a backslash. The result is the value of escaped for the next block.
func (blk *block) unescape(b []byte, escaped uint64) (next uint64) {
	for rest := blk.backslash &^ escaped; rest != 0; {
		bit := rest & -rest
		if Escape(b[bits.TrailingZeros64(rest):]) == 0 {
			blk.control |= bit
		}
		escaped, next = escaped|bit<<1, bit>>63
		rest &^= bit | bit<<1
	}
	for rest := blk.quote & escaped; rest != 0; rest &= rest - 1 {
		blk.quoted ^= rest | -rest
	}
	blk.quote &^= escaped
	return next
}

// restOfAtom reports whether a number or literal is well-formed from b[i] on. If start is true, i is its first byte;
// otherwise i follows a number's digits.
func restOfAtom(b []byte, i uint, start bool) bool {
	n := uint(len(b))
	switch {
	case i+1 >= n:
		return false
	case !start:
		i = restOfNumber(b, i)
	case n-i > 4 && (string(b[i:i+4]) == "true" || string(b[i:i+4]) == "null"):
		i += 4
	case n-i > 5 && string(b[i:i+5]) == "false":
		i += 5
	default:
		if b[i] == '-' {
			i++
		}
		end := skipDigits(b, i)
		if end == i || end > i+1 && b[i] == '0' {
			return false
		}
		i = restOfNumber(b, end)
	}
	return i < n && (b[i] == ',' || b[i]|0x20 == '}' || isSpace(b[i]))
}
