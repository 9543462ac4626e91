package wamp

import (
	"math"
	"math/big"
	"math/bits"
	"strconv"
	"sync"
)

// strconv takes hundreds of times as long for a subnormal number as for others. Below 2^-1021, each double is a multiple
// of 2^-1074, and its bits are that multiple. So one multiplication converts such a number.

const (
	// An integer of up to 19 digits, divided by 10^scale, can be subnormal only for these scales.
	minScale, maxScale = 308, 343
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

// parseDouble is like strconv.ParseFloat for a valid JSON number, but faster for subnormal numbers.
func parseDouble(number string) (float64, error) {
	if f, ok := parseSubnormal(number); ok {
		return f, nil
	}
	return strconv.ParseFloat(number, 64)
}

// parseSubnormal parses a valid number of JSON that ends in e-3xx, has at most 19 digits and is below 2^-1021. It reports
// false for other numbers.
func parseSubnormal(number string) (float64, bool) {
	e := len(number) - len("e-300")
	if e < 1 || number[e+1] != '-' || number[e+2] != '3' {
		return 0, false
	}
	scale, _ := strconv.Atoi(number[e+2:])
	var digits, sign uint64
	for i := range e {
		switch c := number[i]; {
		case c == '-':
			sign = 1 << 63
		case c == '.':
			scale += e - i - 1
		case digits >= 1e18:
			return 0, false
		default:
			digits = 10*digits + uint64(c-'0')
		}
	}
	if scale < minScale || scale > maxScale {
		return 0, false
	}
	multiple, ok := scaleFactors()[scale-minScale].times(digits)
	return math.Float64frombits(sign | multiple), ok && multiple < 1<<53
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
