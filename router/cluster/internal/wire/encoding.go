package wire

import (
	"encoding/binary"
	"errors"
	"math"
	"unsafe"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// headerSize is the size of the part of a frame that has a fixed length.
const headerSize = 6 + 6*8

// varints is the largest number of varints in a frame.
const varints = 11

var errMalformed = errors.New("frame is cut short or has lengths that do not fit")

// Size returns an upper bound of the encoded size.
func Size(f *Frame) int {
	name := &f.procedure.Name
	texts := len(name.Realm) + len(name.URI) + len(f.realm) + len(f.text)
	content := f.ContentSize() + len(f.options.Raw) + len(f.skips)
	return headerSize + varints*binary.MaxVarintLen32 + texts + content
}

// Append encodes a frame, without the length that precedes it on a link:
//
//	6 bytes      kind, reason, bits, format of the payload, formats of details and options, flags
//	6 × 8 bytes  number, origin, procedure, stamp, epoch, seq (big-endian)
//	2 strings    realm, text
//	if bitNamed  match as a varint, then realm and URI of the procedure as strings
//	varint       timeout
//	5 optionals  details, options, skips, arguments, keyword arguments
//
// A string is its length as a varint and its bytes. An optional is 0 for nil, and otherwise like a string whose
// length is given as one more.
func Append(dst []byte, f *Frame) []byte {
	named := f.procedure.Named()
	formats := byte(f.details.Format) | byte(f.options.Format)<<4
	dst = append(dst, byte(f.Kind), byte(f.reason), f.bits|bit(bitNamed, named), byte(f.payload.Format), formats, f.flags)
	for _, v := range [...]uint64{f.number, f.origin, uint64(f.procedure.ID), f.stamp, f.epoch, f.seq} {
		dst = binary.BigEndian.AppendUint64(dst, v)
	}
	dst = appendString(dst, f.realm)
	dst = appendString(dst, f.text)
	if named {
		dst = binary.AppendUvarint(dst, uint64(f.procedure.Name.Match))
		dst = appendString(dst, f.procedure.Name.Realm)
		dst = appendString(dst, f.procedure.Name.URI)
	}
	dst = binary.AppendUvarint(dst, uint64(f.timeout))
	dst = appendOptional(dst, f.details.Raw)
	dst = appendOptional(dst, f.options.Raw)
	dst = appendOptional(dst, f.skips)
	dst = appendOptional(dst, f.payload.Args)
	return appendOptional(dst, f.payload.Kwargs)
}

func appendString(dst []byte, s string) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(s)))
	return append(dst, s...)
}

func appendOptional(dst, b []byte) []byte {
	if b == nil {
		return append(dst, 0)
	}
	dst = binary.AppendUvarint(dst, uint64(len(b))+1)
	return append(dst, b...)
}

// Parse decodes what Append has encoded. The byte slices of the frame and the name of its procedure refer to b.
func Parse(b []byte, f *Frame) error {
	if len(b) < headerSize {
		return errMalformed
	}
	*f = Frame{Kind: Kind(b[0]), reason: waiting.Reason(b[1]), bits: b[2] &^ bitNamed, flags: b[5]}
	f.payload.Format = wamp.Format(b[3])
	f.details.Format = wamp.Format(b[4] & 15)
	f.options.Format = wamp.Format(b[4] >> 4)
	if max(f.payload.Format, f.details.Format, f.options.Format) > wamp.CBOR {
		return errMalformed
	}
	f.number = binary.BigEndian.Uint64(b[6:])
	f.origin = binary.BigEndian.Uint64(b[14:])
	f.procedure.ID = wamp.ID(binary.BigEndian.Uint64(b[22:]))
	f.stamp = binary.BigEndian.Uint64(b[30:])
	f.epoch = binary.BigEndian.Uint64(b[38:])
	f.seq = binary.BigEndian.Uint64(b[46:])

	r := reader{rest: b[headerSize:]}
	f.realm = string(r.bytes())
	f.text = string(r.bytes())
	if b[2]&bitNamed != 0 {
		f.procedure.Name.Match = registry.Match(r.varint(uint64(registry.Wildcard)))
		f.procedure.Name.Realm = r.view()
		f.procedure.Name.URI = r.view()
	}
	f.timeout = uint32(r.varint(math.MaxUint32))
	f.details.Raw = r.optional()
	f.options.Raw = r.optional()
	f.skips = r.optional()
	f.payload.Args = r.optional()
	f.payload.Kwargs = r.optional()
	if r.failed || len(r.rest) != 0 {
		return errMalformed
	}
	return nil
}

// reader reads the part of a frame that has a variable length. After an error its results mean nothing.
type reader struct {
	rest   []byte
	failed bool
}

// varint reads a number that must not exceed limit.
func (r *reader) varint(limit uint64) uint64 {
	n, size := binary.Uvarint(r.rest)
	if size <= 0 || n > limit {
		r.failed = true
		return 0
	}
	r.rest = r.rest[size:]
	return n
}

func (r *reader) take(n uint64) []byte {
	if n > uint64(len(r.rest)) {
		r.failed = true
		return nil
	}
	taken := r.rest[:n:n]
	r.rest = r.rest[n:]
	return taken
}

func (r *reader) bytes() []byte { return r.take(r.varint(math.MaxUint64)) }

// view reads a string without copying it.
func (r *reader) view() string {
	b := r.bytes()
	return unsafe.String(unsafe.SliceData(b), len(b))
}

func (r *reader) optional() []byte {
	n := r.varint(math.MaxUint64)
	if n == 0 {
		return nil
	}
	return r.take(n - 1)
}
