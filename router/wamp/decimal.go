package wamp

import (
	"encoding/binary"
	"math/bits"
	"strconv"
)

// appendID appends an id in JSON, followed by a comma. Most ids are random and have 16 digits; with strconv, they would take
// a twentieth of the time for a small event.
func appendID(dst []byte, id ID) []byte {
	const half = 100_000_000
	switch n := uint64(id); {
	case n == 0 || n >= half*half:
		dst = strconv.AppendUint(dst, n, 10)
	case n < half:
		dst = appendSignificant(dst, eightDigits(n))
	default:
		dst = binary.LittleEndian.AppendUint64(appendSignificant(dst, eightDigits(n/half)), eightDigits(n%half)+'0'*lowBits)
	}
	return append(dst, ',')
}

// eightDigits returns the decimal digits of n < 10^8, one in each byte, with the most significant digit in the lowest byte.
// It splits n into groups of four, two and one digits, and handles all groups of a step in parallel. The multiplications and
// shifts divide by 100 and by 10.
func eightDigits(n uint64) uint64 {
	fours := n/10_000 | n%10_000<<32
	upper := fours * 10486 >> 20 & 0x7f_0000007f
	twos := upper | (fours-100*upper)<<16
	upper = twos * 103 >> 10 & 0x000f_000f_000f_000f
	return upper | (twos-10*upper)<<8
}

// appendSignificant appends eight decimal digits, packed one to a byte, as text without leading zeros.
func appendSignificant(dst []byte, digits uint64) []byte {
	zeros := bits.TrailingZeros64(digits) / 8
	dst = binary.LittleEndian.AppendUint64(dst, (digits+'0'*lowBits)>>(8*zeros&63))
	return dst[:len(dst)-zeros]
}
