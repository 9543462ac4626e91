package wamp

import (
	"math"
	"math/big"
	"strconv"
	"strings"
)

const (
	// maxDigits is the length of the longest number that is written in decimal. Longer numbers are written in hexadecimal,
	// because Python refuses them in decimal, and the conversion takes more than linear time.
	maxDigits = 4300
	maxBits   = maxDigits * 3322 / 1000
	// maxExponent limits decimal exponents, so that sums of exponents and lengths fit into an int64.
	maxExponent = 1e18
	// maxFloatExponent is the largest decimal exponent of a float64. Some JSON parsers fail at larger numbers.
	maxFloatExponent = 308
)

// digits formats a big integer or decimal exactly, as Python does. The result is a valid JSON number, unless it is so long
// that it is hexadecimal.
func (it *item) digits() string {
	if it.big.BitLen() > maxBits {
		digits := new(big.Int).Abs(it.big).Text(16)
		if it.big.Sign() < 0 {
			return "-0x" + digits
		}
		return "0x" + digits
	}
	digits := it.big.Text(10)
	if it.kind == itemBig {
		return digits
	}
	sign := ""
	if rest, negative := strings.CutPrefix(digits, "-"); negative {
		sign, digits = "-", rest
	}
	point := int64(len(digits)) + it.exp // the position of the decimal point in digits
	switch {
	case it.exp > 0 || point <= -6:
		s := sign + digits[:1]
		if len(digits) > 1 {
			s += "." + digits[1:]
		}
		exponent := strconv.FormatInt(point-1, 10)
		if point > 0 {
			exponent = "+" + exponent
		}
		return s + "E" + exponent
	case it.exp == 0:
		return sign + digits
	case point <= 0:
		return sign + "0." + strings.Repeat("0", int(-point)) + digits
	}
	return sign + digits[:point] + "." + digits[point:]
}

// fitsJSONNumber reports whether a big integer or decimal is small enough for JSON parsers to accept it as a number.
func (it *item) fitsJSONNumber() bool {
	bits := int64(it.big.BitLen())
	return bits <= maxBits && bits*301/1000+it.exp < maxFloatExponent-1
}

// double returns a big integer or a decimal as a double; ok is false when that loses digits.
func (it *item) double() (f float64, ok bool) {
	if it.big.BitLen() > maxBits {
		return math.Inf(it.big.Sign()), false
	}
	digits := it.digits()
	f, err := parseDouble(digits)
	if err != nil {
		return f, false
	}
	if it.kind == itemBig {
		if whole, _ := big.NewFloat(f).Int(nil); whole.Cmp(it.big) == 0 {
			return f, true
		}
		// JavaScript writes a smaller double as an integer, padded with zeros. A larger integer, such as 10^23, is meant exactly.
		if math.Abs(f) >= 1e21 {
			return f, false
		}
	}
	return f, significantDigits(digits) == significantDigits(strconv.FormatFloat(f, 'e', -1, 64))
}

// significantDigits returns the digits of a number without sign, point, exponent and the zeros around them.
func significantDigits(number string) string {
	mantissa, _, _ := strings.Cut(strings.ToLower(number), "e")
	return strings.Trim(strings.Replace(strings.TrimPrefix(mantissa, "-"), ".", "", 1), "0")
}

// binaryFraction sets the item to m * 2^e, as a float64 or as a decimal with about as many digits as m. It returns false if
// the result would need many more digits, so that a few bytes of input cannot become thousands.
func (it *item) binaryFraction(m *big.Int, e int64) bool {
	if m.BitLen() <= 53 && e > -1100 && e < 1100 {
		f := math.Ldexp(float64(m.Int64()), int(e))
		if math.Ldexp(f, -int(e)) == float64(m.Int64()) {
			it.float(f)
			return true
		}
	}
	if most := int64(m.BitLen()) + 64; e > most || e < -most || most > maxBits/4 {
		return false
	}
	if e >= 0 {
		*it = item{kind: itemDecimal, big: new(big.Int).Lsh(m, uint(e))}
		return true
	}
	fives := new(big.Int).Exp(big.NewInt(5), big.NewInt(-e), nil)
	*it = item{kind: itemDecimal, big: fives.Mul(fives, m), exp: e}
	return true
}

// number sets the item to the JSON number s. A number with a point or an exponent becomes a float64, as in other JSON
// parsers.
func (it *item) number(s string) {
	if strings.ContainsAny(s, ".eE") || s == "-0" {
		f, _ := parseDouble(s) // f is infinite if s is out of range
		it.float(f)
		return
	}
	if i, err := strconv.ParseInt(s, 10, 64); err == nil {
		it.int(i)
	} else if u, err := strconv.ParseUint(s, 10, 64); err == nil {
		it.uint(u)
	} else if len(s) > maxDigits {
		it.text(s)
	} else if v, ok := new(big.Int).SetString(s, 10); ok {
		it.integer(v)
	}
}

// appendFloat writes a finite double as JavaScript does.
func appendFloat(dst []byte, f float64) []byte {
	if size := math.Abs(f); size != 0 && (size < 1e-6 || size >= 1e21) {
		dst = strconv.AppendFloat(dst, f, 'e', -1, 64)
		if n := len(dst); n >= 4 && dst[n-4] == 'e' && dst[n-3] == '-' && dst[n-2] == '0' { // shorten e-09 to e-9
			dst[n-2] = dst[n-1]
			dst = dst[:n-1]
		}
		return dst
	}
	return strconv.AppendFloat(dst, f, 'f', -1, 64)
}
