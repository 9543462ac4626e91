package wamp

import (
	"math"
	"math/big"
	"strconv"
	"strings"
)

const (
	// mostDigits is how long a number is written in decimal: Python reads no longer one, and the time that
	// it takes to write one grows faster than its length. Longer ones are hexadecimal.
	mostDigits = 4300
	mostBits   = mostDigits * 3322 / 1000
	// mostExponent keeps sums of exponents and lengths within an int64.
	mostExponent = 1e18
	// rangeDigits is the exponent that every double has room for. Some readers of JSON fail at a larger number.
	rangeDigits = 308
)

// digits writes a number exactly, as Python writes integers and decimals; all but hexadecimal ones are
// numbers in JSON.
func (it *item) digits() string {
	if it.big.BitLen() > mostBits {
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
	point := int64(len(digits)) + it.exp // where it stands in the digits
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

// jsonNumber reports whether readers of JSON take the number as one.
func (it *item) jsonNumber() bool {
	bits := int64(it.big.BitLen())
	return bits <= mostBits && bits*301/1000+it.exp < rangeDigits-1
}

// double returns a big integer or a decimal as a double; ok is false when that loses digits.
func (it *item) double() (f float64, ok bool) {
	if it.big.BitLen() > mostBits {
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
	}
	return f, significant(digits) == significant(strconv.FormatFloat(f, 'e', -1, 64))
}

// significant returns the digits of a number without sign, point, exponent and the zeros around them.
func significant(number string) string {
	mantissa, _, _ := strings.Cut(strings.ToLower(number), "e")
	return strings.Trim(strings.Replace(strings.TrimPrefix(mantissa, "-"), ".", "", 1), "0")
}

// binaryFraction takes m * 2^e: a double, or a number of about as many digits as m has. It returns false when
// there would be many more: a few octets must not become thousands.
func (it *item) binaryFraction(m *big.Int, e int64) bool {
	if m.BitLen() <= 53 && e > -1100 && e < 1100 {
		f := math.Ldexp(float64(m.Int64()), int(e))
		if math.Ldexp(f, -int(e)) == float64(m.Int64()) {
			it.float(f)
			return true
		}
	}
	if most := int64(m.BitLen()) + 64; e > most || e < -most || most > mostBits/4 {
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

// number takes a number of JSON. With a point or an exponent it is a double, as every reader has it.
func (it *item) number(s string) {
	if strings.ContainsAny(s, ".eE") || s == "-0" {
		f, _ := parseDouble(s) // infinite when it is out of range
		it.float(f)
		return
	}
	if i, err := strconv.ParseInt(s, 10, 64); err == nil {
		it.int(i)
	} else if u, err := strconv.ParseUint(s, 10, 64); err == nil {
		it.uint(u)
	} else if len(s) > mostDigits {
		it.text(s)
	} else if v, ok := new(big.Int).SetString(s, 10); ok {
		it.integer(v)
	}
}

// appendFloat writes a finite double as JavaScript does.
func appendFloat(dst []byte, f float64) []byte {
	if size := math.Abs(f); size != 0 && (size < 1e-6 || size >= 1e21) {
		dst = strconv.AppendFloat(dst, f, 'e', -1, 64)
		if n := len(dst); n >= 4 && dst[n-4] == 'e' && dst[n-3] == '-' && dst[n-2] == '0' { // e-09
			dst[n-2] = dst[n-1]
			dst = dst[:n-1]
		}
		return dst
	}
	return strconv.AppendFloat(dst, f, 'f', -1, 64)
}
