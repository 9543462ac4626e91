package wamp

import (
	"encoding/binary"
	"math"
	"math/bits"
	"strconv"
)

// appendID appends an id in JSON, followed by a comma. Most ids are random and have 16 digits; with strconv, they would take
// a twentieth of the time for a small event.
func appendID(dst []byte, id ID) []byte { return append(appendDecimal(dst, uint64(id)), ',') }

// appendDecimal is a faster strconv.AppendUint for base 10.
func appendDecimal(dst []byte, n uint64) []byte {
	const half = 100_000_000
	switch {
	case n < half:
		return appendSignificant(dst, eightDigits(n))
	case n < half*half:
		dst = appendSignificant(dst, eightDigits(n/half))
		return binary.LittleEndian.AppendUint64(dst, eightDigits(n%half)+'0'*lowBits)
	}
	return strconv.AppendUint(dst, n, 10)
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
	zeros := bits.TrailingZeros64(digits|1<<56) / 8 // the last digit stays, also if it is 0
	dst = binary.LittleEndian.AppendUint64(dst, (digits+'0'*lowBits)>>(8*zeros&63))
	return dst[:len(dst)-zeros]
}

// appendJSONDouble is appendJSONFloat with a fast path for numbers with at most eight digits before the point and seven
// after it, such as prices and measurements. No two numbers of up to 15 digits have the same double. So if such a number
// gives f again, it is the shortest form of f.
func appendJSONDouble(dst []byte, f float64) []byte {
	const scale = 10_000_000
	size := math.Abs(f)
	if inRange := size >= 1e-6 && size < 1e8; !inRange { // smaller numbers are written with an exponent
		return appendJSONFloat(dst, f)
	}
	scaled := int64(size*scale + 0.5)
	if float64(scaled)/scale != size {
		return appendJSONFloat(dst, f)
	}
	if f < 0 {
		dst = append(dst, '-')
	}
	dst = appendSignificant(dst, eightDigits(uint64(scaled)/scale))
	fraction := eightDigits(uint64(scaled) % scale) // the first digit is 0, and becomes the point
	dst = binary.LittleEndian.AppendUint64(dst, fraction+'0'*lowBits-('0'-'.'))
	zeros := bits.LeadingZeros64(fraction|1<<8) / 8 // the first decimal stays, also if it is 0
	return dst[:len(dst)-zeros]
}

// maxExactDigits is the number of decimal digits that always fit into a uint64.
const maxExactDigits = 19

var powersOfTen = func() (powers [maxExactDigits]uint64) {
	powers[0] = 1
	for n := 1; n < len(powers); n++ {
		powers[n] = 10 * powers[n-1]
	}
	return powers
}()

// maxDividend is the largest value of digits that decimalBits accepts.
const maxDividend = 1<<62 - 1

// decimalBits returns the bits of the float64 that is nearest to digits / 10^decimals. digits must not be 0.
func decimalBits(digits uint64, decimals int) uint64 {
	divisor := powersOfTen[decimals]
	// These shifts give a quotient of 62 or 63 bits. Its lowest bit is set for a remainder, so that rounding sees no false tie.
	digitsShift := bits.LeadingZeros64(digits) - 2
	divisorShift := bits.LeadingZeros64(divisor)
	quotient, remainder := bits.Div64(digits<<digitsShift, 0, divisor<<divisorShift)
	rounded := float64(int64(quotient | min(remainder, 1)))
	exponent := 64 + digitsShift - divisorShift
	return math.Float64bits(rounded) - uint64(exponent)<<52 // divides by 2^exponent
}
