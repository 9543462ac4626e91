package wamp

import (
	"math"
	"math/big"
	"strconv"
	"strings"
	"time"
)

// itemKind is the type of a scalar value, independent of its serialization.
type itemKind uint8

const (
	itemNull itemKind = iota
	itemBool
	itemInt   // fits into an int64
	itemUint  // fits only into a uint64
	itemFloat // a double
	itemText
	itemBytes
	itemBig     // an integer beyond 64 bits
	itemDecimal // big * 10^exp
	itemDate
	itemUnknownTag // a CBOR tag without an equivalent; its content is read next
)

// item is a value that is neither list nor map, while it is converted from one serialization to
// another. The rules are in docs/wamp.md, "Values between serializations".
type item struct {
	kind itemKind
	// repaired is true if the input was a string with invalid UTF-8.
	repaired bool
	n        uint64 // the value of itemBool, itemInt and itemUint
	f        float64
	// s is the value of itemText and itemBytes, and the original text of a date that arrived as text. It may alias the
	// input.
	s    string
	big  *big.Int
	exp  int64
	sec  int64 // the seconds since 1970 of itemDate
	nsec uint32
}

func (it *item) null() { *it = item{kind: itemNull} }

func (it *item) bool(v bool) {
	*it = item{kind: itemBool}
	if v {
		it.n = 1
	}
}

func (it *item) int(v int64) { *it = item{kind: itemInt, n: uint64(v)} }

func (it *item) uint(v uint64) {
	*it = item{kind: itemInt, n: v}
	if v > math.MaxInt64 {
		it.kind = itemUint
	}
}

func (it *item) float(v float64) { *it = item{kind: itemFloat, f: v} }

func (it *item) text(s string) { *it = item{kind: itemText, s: s} }

func (it *item) bytes(s string) { *it = item{kind: itemBytes, s: s} }

// integer sets the item to an integer of any size. It may retain v.
func (it *item) integer(v *big.Int) {
	switch {
	case v.IsInt64():
		it.int(v.Int64())
	case v.IsUint64():
		it.uint(v.Uint64())
	default:
		*it = item{kind: itemBig, big: v}
	}
}

// bigInt returns the item's value as a big.Int, or nil if the item is not an integer.
func (it *item) bigInt() *big.Int {
	switch it.kind {
	case itemInt:
		return big.NewInt(int64(it.n))
	case itemUint:
		return new(big.Int).SetUint64(it.n)
	case itemBig:
		return it.big
	}
	return nil
}

// The range of times that RFC 3339 can express, the years 0 to 9999, in seconds since 1970.
const (
	minDateSeconds = -62167219200
	maxDateSeconds = 253402300799
)

// date sets the item to a time since 1970. A time outside the years 0 to 9999 becomes a number of seconds instead.
func (it *item) date(sec int64, nsec uint32) {
	switch {
	case sec >= minDateSeconds && sec <= maxDateSeconds:
		*it = item{kind: itemDate, sec: sec, nsec: nsec}
	case nsec == 0:
		it.int(sec)
	default:
		v := new(big.Int).Mul(big.NewInt(sec), big.NewInt(int64(time.Second)))
		*it = item{kind: itemDecimal, big: v.Add(v, big.NewInt(int64(nsec))), exp: -9}
	}
}

// dateText sets the item to a date if s has the form of RFC 3339, and otherwise to the text s.
func (it *item) dateText(s string) {
	t, err := time.Parse(time.RFC3339, s)
	if err != nil {
		it.text(s)
		return
	}
	*it = item{kind: itemDate, s: s, sec: t.Unix(), nsec: uint32(t.Nanosecond())}
}

// secondsToDate converts the item from a number of seconds since 1970 to a date. A float is taken at its shortest decimal form, so
// that 1700000000.123 does not lose a few nanoseconds.
func (it *item) secondsToDate() {
	switch it.kind {
	case itemInt:
		it.date(int64(it.n), 0)
	case itemFloat:
		if math.IsNaN(it.f) || math.IsInf(it.f, 0) {
			it.null() // NaN and infinity are not valid dates
			return
		}
		whole := math.Floor(it.f)
		if whole < minDateSeconds || whole > maxDateSeconds {
			return
		}
		_, fraction, _ := strings.Cut(strconv.FormatFloat(it.f, 'f', -1, 64), ".")
		unit := math.Pow10(min(len(fraction), 9))
		sec, nsec := int64(whole), uint32(math.Round((it.f-whole)*unit)*(1e9/unit))
		if nsec == uint32(time.Second) {
			sec, nsec = sec+1, 0
		}
		it.date(sec, nsec)
	}
}

// rfc3339 returns the text of a date, in UTC unless it came as text.
func (it *item) rfc3339() string {
	if it.s != "" {
		return it.s
	}
	return time.Unix(it.sec, int64(it.nsec)).UTC().Format(time.RFC3339Nano)
}

// key converts the item to a string, for use as a map key.
func (it *item) key() string {
	switch it.kind {
	case itemNull:
		return "null"
	case itemBool:
		return strconv.FormatBool(it.n != 0)
	case itemInt:
		return strconv.FormatInt(int64(it.n), 10)
	case itemUint:
		return strconv.FormatUint(it.n, 10)
	case itemFloat:
		switch {
		case math.IsNaN(it.f):
			return "NaN"
		case math.IsInf(it.f, 0):
			return strings.Repeat("-", int(math.Float64bits(it.f)>>63)) + "Infinity"
		}
		return string(appendFloat(nil, it.f))
	case itemBytes:
		return binaryText(it.s)
	case itemDate:
		return it.rfc3339()
	case itemBig, itemDecimal:
		return it.digits()
	}
	return it.s
}

// binaryText encodes binary data as JSON requires: a NUL followed by base64 (WAMP basic profile, "Binary conversion of JSON
// strings").
func binaryText(s string) string {
	return unsafeString(appendBase64([]byte{0}, unsafeBytes(s)))
}

// binaryOrText sets the item to binary data if s is a NUL followed by valid base64, and otherwise to the text s.
func (it *item) binaryOrText(s string) {
	if strings.HasPrefix(s, "\x00") {
		if b, err := appendFromBase64(nil, unsafeBytes(s[1:])); err == nil {
			it.bytes(unsafeString(b))
			return
		}
	}
	it.text(s)
}
