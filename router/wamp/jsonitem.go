package wamp

import (
	"bytes"
	"math"
	"strconv"
)

// scalar implements syntax. It also accepts NaN, Infinity and -Infinity, which Python writes although JSON forbids them.
func (s jsonSyntax) scalar(b []byte, i int, it *item) (next int, why string) {
	if i >= len(b) {
		return i, whyShort
	}
	switch b[i] {
	case '"':
		var text string
		if text, next, why = s.str(b, i); why == "" {
			it.binaryOrText(text)
		}
		return next, why
	case 't', 'f':
		it.bool(b[i] == 't')
		return s.skip(b, i, 0)
	case 'n':
		it.null()
		return s.skip(b, i, 0)
	}
	if f, n := pythonNumber(b[i:]); n > 0 {
		it.float(f)
		return i + n, ""
	}
	if next, why = jsonNumber(b, i); why == "" {
		it.number(unsafeString(b[i:next]))
	}
	return next, why
}

// pythonNumber reads NaN, Infinity or -Infinity, which Python writes into JSON. n is the length of the word, or 0 if b
// begins with none of them.
func pythonNumber(b []byte) (f float64, n int) {
	switch {
	case bytes.HasPrefix(b, []byte("NaN")):
		return math.Float64frombits(0x7ff8 << 48), 3 // the bit pattern that other encoders use for NaN
	case bytes.HasPrefix(b, []byte("Infinity")):
		return math.Inf(1), 8
	case bytes.HasPrefix(b, []byte("-Infinity")):
		return math.Inf(-1), 9
	}
	return 0, 0
}

func (s jsonSyntax) appendItem(dst []byte, it *item) []byte {
	switch it.kind {
	case itemBool:
		return strconv.AppendBool(dst, it.n != 0)
	case itemInt:
		return strconv.AppendInt(dst, int64(it.n), 10)
	case itemUint:
		return strconv.AppendUint(dst, it.n, 10)
	case itemFloat:
		return appendJSONFloat(dst, it.f)
	case itemText:
		return s.appendString(dst, it.s)
	case itemBytes:
		dst = append(dst, `"\u0000`...)
		return append(appendBase64(dst, unsafeBytes(it.s)), '"')
	case itemDate:
		return s.appendString(dst, it.rfc3339())
	case itemBig, itemDecimal:
		if it.fitsJSONNumber() {
			return append(dst, it.digits()...)
		}
		return s.appendString(dst, it.digits())
	}
	return append(dst, "null"...)
}

// appendJSONFloat writes a double so that it is read as a double again: 1.0, not 1.
func appendJSONFloat(dst []byte, f float64) []byte {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return append(dst, "null"...)
	}
	start := len(dst)
	if dst = appendFloat(dst, f); !bytes.ContainsAny(dst[start:], ".e") {
		dst = append(dst, ".0"...)
	}
	return dst
}
