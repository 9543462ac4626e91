package wamp

import (
	"encoding/binary"
	"encoding/hex"
	"math"
	"math/big"
	"strings"

	"github.com/x448/float16"

	"github.com/wamp-operator/wamp-operator/router/wamp/internal/scan"
)

// The CBOR tags whose values can be converted to the other serializations (RFC 8949, section 3.4, and the IANA registry).
const (
	tagDateText   = 0
	tagSeconds    = 1
	tagBig        = 2
	tagNegative   = 3
	tagDecimal    = 4
	tagBinaryFrac = 5
	tagUUID       = 37
)

// scalar implements syntax. It replaces invalid UTF-8 in text by U+FFFD, because JavaScript encoders write lone surrogates.
func (cborSyntax) scalar(b []byte, i int, it *item) (next int, why string) {
	major, n, next, open, why := cborHead(b, i)
	if why != "" {
		return next, why
	}
	switch major {
	case cborUint:
		it.uint(n)
		return next, ""
	case cborNegative:
		it.negative(n)
		return next, ""
	case cborTag:
		return cborTagged(b, next, n, it)
	case cborBytes, cborText:
		var s string
		switch {
		case open:
			if s, next, why = cborChunks(b, next, major); why != "" {
				return next, why
			}
		case n > uint64(len(b)-next):
			return i, whyShort
		default:
			s = unsafeString(b[next : next+int(n)])
			next += int(n)
		}
		if major == cborBytes {
			it.bytes(s)
			return next, ""
		}
		it.text(s)
		if !scan.ValidUTF8(unsafeBytes(s)) { // many times faster than ToValidUTF8
			it.s = strings.ToValidUTF8(s, "\uFFFD")
			it.repaired = true
		}
		return next, ""
	case cborSimple:
		return cborSimpleItem(b, i, next, n, it)
	}
	return i, whyInvalid
}

func cborSimpleItem(b []byte, i, next int, n uint64, it *item) (int, string) {
	switch b[i] {
	case 0xf4, 0xf5:
		it.bool(b[i] == 0xf5)
	case 0xf9:
		it.float(float64(float16.Frombits(uint16(n)).Float32()))
	case 0xfa:
		it.float(float64(math.Float32frombits(uint32(n))))
	case 0xfb:
		it.float(math.Float64frombits(n))
	case 0xf8:
		if n < 32 {
			return i, whyInvalid
		}
		it.null()
	default: // null, undefined and unassigned simple values
		it.null()
	}
	return next, ""
}

// negative sets the item to -1-n, the value of a negative integer in CBOR.
func (it *item) negative(n uint64) {
	if n <= math.MaxInt64 {
		it.int(-1 - int64(n))
		return
	}
	v := new(big.Int).SetUint64(n)
	*it = item{kind: itemBig, big: v.Not(v)}
}

// cborTagged reads the value after a tag. The content of an unknown tag, or content that does not
// match its tag, is used unchanged.
func cborTagged(b []byte, i int, tag uint64, it *item) (next int, why string) {
	var s cborSyntax
	k := s.kindAt(b, i)
	switch {
	case tag == tagDateText && k == kindString:
		if next, why = s.scalar(b, i, it); why == "" && !it.repaired {
			it.dateText(it.s)
		}
		return next, why
	case tag == tagSeconds && k == kindNumber:
		if next, why = s.scalar(b, i, it); why == "" {
			it.secondsToDate()
		}
		return next, why
	case (tag == tagBig || tag == tagNegative) && k == kindBinary:
		if next, why = s.scalar(b, i, it); why == "" {
			v := new(big.Int).SetBytes(unsafeBytes(it.s))
			if tag == tagNegative {
				v.Not(v)
			}
			it.integer(v)
		}
		return next, why
	case tag == tagUUID && k == kindBinary:
		if next, why = s.scalar(b, i, it); why == "" && len(it.s) == 16 {
			h := hex.EncodeToString(unsafeBytes(it.s))
			it.text(h[:8] + "-" + h[8:12] + "-" + h[12:16] + "-" + h[16:20] + "-" + h[20:])
		}
		return next, why
	case (tag == tagDecimal || tag == tagBinaryFrac) && k == kindArray:
		if next, ok := cborFraction(b, i, tag, it); ok {
			return next, ""
		}
	}
	*it = item{kind: itemUnknownTag}
	return i, ""
}

// cborFraction reads the exponent and the mantissa of a CBOR decimal fraction or bigfloat into the item. ok is false if they
// are malformed or too large.
func cborFraction(b []byte, i int, tag uint64, it *item) (next int, ok bool) {
	var s cborSyntax
	next, n, why := s.enter(b, i, kindArray)
	if why != "" || n != 2 || s.kindAt(b, next) != kindNumber {
		return 0, false
	}
	if next, why = s.scalar(b, next, it); why != "" || it.kind != itemInt {
		return 0, false
	}
	exp := int64(it.n)
	if k := s.kindAt(b, next); k != kindNumber && (next >= len(b) || b[next] != 0xc2 && b[next] != 0xc3) {
		return 0, false
	}
	next, why = s.scalar(b, next, it)
	m := it.bigInt()
	if why != "" || m == nil {
		return 0, false
	}
	if tag == tagBinaryFrac {
		return next, it.binaryFraction(m, exp)
	}
	*it = item{kind: itemDecimal, big: m, exp: exp}
	return next, m.BitLen() <= maxBits && exp <= maxExponent && exp >= -maxExponent
}

func (s cborSyntax) appendItem(dst []byte, it *item) []byte {
	switch it.kind {
	case itemBool:
		return s.appendBool(dst, it.n != 0)
	case itemInt:
		if i := int64(it.n); i < 0 {
			return appendCBORHead(dst, cborNegative, uint64(-1-i))
		}
		return s.appendUint(dst, it.n)
	case itemUint:
		return s.appendUint(dst, it.n)
	case itemFloat:
		return binary.BigEndian.AppendUint64(append(dst, 0xfb), math.Float64bits(it.f))
	case itemText:
		return s.appendString(dst, it.s)
	case itemBytes:
		return append(appendCBORHead(dst, cborBytes, uint64(len(it.s))), it.s...)
	case itemDate:
		return s.appendString(appendCBORHead(dst, cborTag, tagDateText), it.rfc3339())
	case itemBig:
		return appendCBORBig(dst, it.big)
	case itemDecimal: // a date beyond the range of RFC 3339, in seconds; other decimals come only from CBOR
		f, _ := it.double()
		return binary.BigEndian.AppendUint64(append(dst, 0xfb), math.Float64bits(f))
	}
	return append(dst, 0xf6)
}

func appendCBORBig(dst []byte, v *big.Int) []byte {
	tag := uint64(tagBig)
	if v.Sign() < 0 {
		v, tag = new(big.Int).Not(v), tagNegative
		if v.IsUint64() {
			return appendCBORHead(dst, cborNegative, v.Uint64())
		}
	}
	digits := v.Bytes()
	return append(appendCBORHead(appendCBORHead(dst, cborTag, tag), cborBytes, uint64(len(digits))), digits...)
}
