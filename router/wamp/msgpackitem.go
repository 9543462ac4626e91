package wamp

import (
	"encoding/binary"
	"math"
	"time"

	"github.com/tinylib/msgp/msgp"

	"github.com/wamp-operator/wamp-operator/router/wamp/internal/scan"
)

// scalar implements syntax. It treats a string that is not UTF-8 as binary data, because older encoders use one type for
// both.
func (msgpackSyntax) scalar(b []byte, i int, it *item) (next int, why string) {
	if i >= len(b) {
		return i, whyShort
	}
	switch c := b[i]; {
	case c < 0x80:
		it.int(int64(c))
		return i + 1, ""
	case c >= 0xe0:
		it.int(int64(int8(c)))
		return i + 1, ""
	case c >= 0xa0 && c < 0xc0, c >= 0xd9 && c <= 0xdb:
		start, next, why := mpRaw(b, i)
		if why != "" {
			return next, why
		}
		if it.text(unsafeString(b[start:next])); !scan.ValidUTF8(b[start:next]) {
			it.kind, it.repaired = itemBytes, true
		}
		return next, ""
	case c == 0xc0:
		it.null()
		return i + 1, ""
	case c == 0xc2 || c == 0xc3:
		it.bool(c == 0xc3)
		return i + 1, ""
	case c >= 0xca && c <= 0xd3:
		return mpNumber(b, i, it)
	}
	if next, why = mpSkip(b, i, 0); why != "" {
		return next, why
	}
	switch c := b[i]; {
	case c >= 0xc4 && c <= 0xc6:
		it.bytes(unsafeString(b[i+1+1<<(c-0xc4) : next]))
	case c >= 0xc7 && c <= 0xc9:
		it.extension(b[i+1+1<<(c-0xc7) : next])
	default: // fixext
		it.extension(b[i+1 : next])
	}
	return next, ""
}

func mpNumber(b []byte, i int, it *item) (next int, why string) {
	next = i + int(mpWidth[b[i]])
	if next > len(b) {
		return i, whyShort
	}
	p := b[i+1 : next]
	switch b[i] {
	case 0xca:
		it.float(float64(math.Float32frombits(binary.BigEndian.Uint32(p))))
	case 0xcb:
		it.float(math.Float64frombits(binary.BigEndian.Uint64(p)))
	case 0xcc:
		it.int(int64(p[0]))
	case 0xcd:
		it.int(int64(binary.BigEndian.Uint16(p)))
	case 0xce:
		it.int(int64(binary.BigEndian.Uint32(p)))
	case 0xcf:
		it.uint(binary.BigEndian.Uint64(p))
	case 0xd0:
		it.int(int64(int8(p[0])))
	case 0xd1:
		it.int(int64(int16(binary.BigEndian.Uint16(p))))
	case 0xd2:
		it.int(int64(int32(binary.BigEndian.Uint32(p))))
	default:
		it.int(int64(binary.BigEndian.Uint64(p)))
	}
	return next, ""
}

// mpTimestamp is the MessagePack extension type of dates. The library msgpackr writes an invalid date as this type with one
// octet of data.
const mpTimestamp = 0xff

// extension sets the item from a MessagePack extension, given as its type byte followed by its data. An extension other than
// a date or undefined (see [Value.IsNull]) becomes binary data.
func (it *item) extension(b []byte) {
	kind, data := b[0], b[1:]
	switch {
	case kind == mpTimestamp && len(data) == 4:
		it.date(int64(binary.BigEndian.Uint32(data)), 0)
	case kind == mpTimestamp && len(data) == 8:
		v := binary.BigEndian.Uint64(data)
		it.date(int64(v&(1<<34-1)), uint32(v>>34))
	case kind == mpTimestamp && len(data) == 12:
		it.date(int64(binary.BigEndian.Uint64(data[4:])), binary.BigEndian.Uint32(data))
	case kind == mpTimestamp, kind == 0 && len(data) == 1 && data[0] == 0:
		it.null()
		return
	default:
		it.bytes(unsafeString(data))
		return
	}
	if it.nsec >= uint32(time.Second) {
		it.bytes(unsafeString(data))
	}
}

func (s msgpackSyntax) appendItem(dst []byte, it *item) []byte {
	switch it.kind {
	case itemBool:
		return msgp.AppendBool(dst, it.n != 0)
	case itemInt:
		if i := int64(it.n); i < 0 {
			return msgp.AppendInt64(dst, i)
		}
		return msgp.AppendUint64(dst, it.n)
	case itemUint:
		return msgp.AppendUint64(dst, it.n)
	case itemFloat:
		return msgp.AppendFloat64(dst, it.f)
	case itemText:
		return msgp.AppendString(dst, it.s)
	case itemBytes:
		return msgp.AppendBytes(dst, unsafeBytes(it.s))
	case itemDate:
		return appendTimestamp(dst, it.sec, it.nsec)
	case itemBig, itemDecimal:
		if f, ok := it.double(); ok {
			return msgp.AppendFloat64(dst, f)
		}
		return msgp.AppendString(dst, it.digits())
	}
	return msgp.AppendNil(dst)
}

// appendTimestamp appends a date in the shortest of MessagePack's three timestamp formats that can hold it.
func appendTimestamp(dst []byte, sec int64, nsec uint32) []byte {
	switch {
	case sec>>34 != 0:
		dst = binary.BigEndian.AppendUint32(append(dst, 0xc7, 12, mpTimestamp), nsec)
		return binary.BigEndian.AppendUint64(dst, uint64(sec))
	case nsec != 0 || sec > math.MaxUint32:
		return binary.BigEndian.AppendUint64(append(dst, 0xd7, mpTimestamp), uint64(nsec)<<34|uint64(sec))
	}
	return binary.BigEndian.AppendUint32(append(dst, 0xd6, mpTimestamp), uint32(sec))
}
