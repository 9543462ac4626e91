package wamp

import (
	"math"
	"math/big"
	"math/bits"
	"strconv"
	"strings"
	"sync"
)

// strconv takes hundreds of times as long as usual for a number that is subnormal, just out of range, or has a large exponent and
// lies close to the middle of two doubles. A link's reader converts calls, and one call full of such numbers would break the link.
//
// Below 2^-1021, each double is a multiple of 2^-1074, and its bits are that multiple. So one multiplication converts such a number.

const (
	// An integer of 19 digits, divided by 10^scale, can be subnormal only for these scales. Beyond them it rounds to zero.
	minScale, maxScale = 326, 343
	// largestDigits * 10^largestExponent is the largest number of 19 digits that rounds to a finite double.
	largestDigits, largestExponent = 1797693134862315807, 290
	// longestExtreme is the length of a number above which strconv is fast enough for each byte.
	longestExtreme = 1000
	// unitExponent is the negated exponent of the smallest double.
	unitExponent = 1074
)

// scaleFactor is 10^-scale in units of the smallest float64, rounded down. Its value is the 128-bit number high:low divided
// by 2^shift.
type scaleFactor struct {
	high, low uint64
	shift     int
}

var scaleFactors = sync.OnceValue(func() []scaleFactor {
	factors := make([]scaleFactor, maxScale-minScale+1)
	for i := range factors {
		power := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(minScale+i)), nil)
		exponent := 127 + power.BitLen()
		factor := new(big.Int).Lsh(big.NewInt(1), uint(exponent))
		factor.Quo(factor, power)
		high, low := new(big.Int).QuoRem(factor, new(big.Int).Lsh(big.NewInt(1), 64), new(big.Int))
		factors[i] = scaleFactor{high: high.Uint64(), low: low.Uint64(), shift: exponent - unitExponent}
	}
	return factors
})

// parseDouble is like strconv.ParseFloat for a valid JSON number, but its time is in proportion to the number's length.
func parseDouble(number string) (float64, error) {
	f, ok := parseExtreme(number)
	switch {
	case !ok:
		return strconv.ParseFloat(number, 64)
	case math.IsInf(f, 0):
		return f, strconv.ErrRange
	}
	return f, nil
}

// parseExtreme parses a valid JSON number for which strconv could be slow. It reports false for other numbers.
func parseExtreme(number string) (float64, bool) {
	n, ok := splitLargeExponent(number)
	if !ok {
		return 0, false
	}
	f, ok := n.outsideNormalRange()
	if n.truncated {
		above := n
		above.digits++
		f, ok = n.nearest(), true
		if f != above.nearest() { // the digits after the 19th decide
			exact, _ := new(big.Rat).SetString(number)
			f, _ = exact.Float64()
		}
	}
	if number[0] == '-' {
		f = math.Copysign(f, -1)
	}
	return f, ok
}

// scientific is the absolute value of a number, as digits * 10^exponent.
type scientific struct {
	digits   uint64 // the first 19 significant digits, filled up with zeros
	exponent int64
	// truncated is true if any later digit is not 0.
	truncated bool
}

// splitLargeExponent returns the parts of a valid JSON number. It reports false if the number is 0, is longer than
// longestExtreme, or has no exponent of at least three digits.
func splitLargeExponent(number string) (n scientific, ok bool) {
	e := max(strings.IndexByte(number, 'e'), strings.IndexByte(number, 'E'))
	if e < 0 || len(number) > longestExtreme {
		return n, false
	}
	n.exponent, _ = strconv.ParseInt(number[e+1:], 10, 32) // on overflow, the nearest int32
	if -100 < n.exponent && n.exponent < 100 {
		return n, false
	}
	for i := range e {
		switch c := number[i]; {
		case c == '-':
		case c == '.':
			n.exponent -= int64(e - i - 1)
		case n.digits >= 1e18:
			n.exponent++
			n.truncated = n.truncated || c != '0'
		default:
			n.digits = 10*n.digits + uint64(c-'0')
		}
	}
	for n.digits != 0 && n.digits < 1e18 {
		n.digits *= 10
		n.exponent--
	}
	return n, n.digits != 0
}

// outsideNormalRange returns the double nearest to s if that is infinite or below 2^-1021. It reports false for other numbers.
func (s scientific) outsideNormalRange() (float64, bool) {
	switch {
	case s.exponent > largestExponent || s.exponent == largestExponent && s.digits > largestDigits:
		return math.Inf(1), true
	case s.exponent < -maxScale:
		return 0, true
	case s.exponent > -minScale:
		return 0, false
	}
	multiple, ok := scaleFactors()[-s.exponent-minScale].times(s.digits)
	return math.Float64frombits(multiple), ok && multiple < 1<<53
}

// nearest returns the double nearest to s, without its truncated digits.
func (s scientific) nearest() float64 {
	f, ok := s.outsideNormalRange()
	if !ok {
		f, _ = strconv.ParseFloat(strconv.FormatUint(s.digits, 10)+"e"+strconv.FormatInt(s.exponent, 10), 64)
	}
	return f
}

// times returns f * digits, rounded to an integer. It returns false if the product is too large, or if the rounding error of
// f could change the result.
func (f scaleFactor) times(digits uint64) (uint64, bool) {
	zeros := bits.LeadingZeros64(digits)
	high, middle := bits.Mul64(digits<<zeros, f.high)
	overlap, _ := bits.Mul64(digits<<zeros, f.low)
	middle, carry := bits.Add64(middle, overlap, 0)
	fractionBits := f.shift + zeros - 128 // the number of fractional bits in high
	if fractionBits < 2 || middle == math.MaxUint64 {
		return 0, false
	}
	halves := (high + carry) >> (fractionBits - 1)
	return (halves + 1) / 2, true // round half up; an exact tie would need hundreds of digits
}
