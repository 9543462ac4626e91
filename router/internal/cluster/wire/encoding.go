package wire

import (
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"unsafe"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// headerSize is the size of the part of a frame that has a fixed length.
const headerSize = 6 + 6*8

// maxVarints is the largest number of varints in a frame.
const maxVarints = 11

var errMalformed = errors.New("frame is cut short or has lengths that do not fit")

// Size returns an upper bound of the encoded size.
func Size(f *Frame) int {
	name := &f.procedure.Name
	texts := len(name.Realm) + len(name.URI) + len(f.realm) + len(f.text)
	content := f.ContentSize() + len(f.options.Raw) + len(f.skips)
	return headerSize + maxVarints*binary.MaxVarintLen32 + texts + content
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
// A string is encoded as a varint length followed by its bytes. An optional is a single 0 if it is nil. Otherwise it is
// encoded like a string, with 1 added to the length.
func Append(dst []byte, f *Frame) []byte {
	named := f.procedure.Named()
	start := len(dst)
	dst = slices.Grow(dst, headerSize)[:start+headerSize]
	header := (*[headerSize]byte)(dst[start:])
	header[0] = byte(f.Kind)
	header[1] = byte(f.reason)
	header[2] = f.bits | bit(bitNamed, named)
	header[3] = byte(f.payload.Format)
	header[4] = byte(f.details.Format) | byte(f.options.Format)<<4
	header[5] = f.flags
	binary.BigEndian.PutUint64(header[6:], f.number)
	binary.BigEndian.PutUint64(header[14:], f.origin)
	binary.BigEndian.PutUint64(header[22:], uint64(f.procedure.ID))
	binary.BigEndian.PutUint64(header[30:], f.stamp)
	binary.BigEndian.PutUint64(header[38:], f.epoch)
	binary.BigEndian.PutUint64(header[46:], f.seq)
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
	if s == "" {
		return append(dst, 0)
	}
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

// Parse decodes a frame that Append has encoded. The frame's byte slices and its procedure's name point into b.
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

	r := reader{frame: b, at: headerSize}
	f.realm = r.string()
	f.text = r.string()
	if b[2]&bitNamed != 0 {
		f.procedure.Name.Match = wamp.Match(r.atMost(uint64(wamp.Wildcard)))
		f.procedure.Name.Realm = r.stringNoCopy()
		f.procedure.Name.URI = r.stringNoCopy()
	}
	f.timeout = uint32(r.atMost(math.MaxUint32))
	f.details.Raw = r.optional()
	f.options.Raw = r.optional()
	f.skips = r.optional()
	f.payload.Args = r.optional()
	f.payload.Kwargs = r.optional()
	if r.failed || r.at != len(b) {
		return errMalformed
	}
	return nil
}

// reader reads the part of a frame that has a variable length. After an error its results mean nothing.
type reader struct {
	frame  []byte
	at     int // the offset of the next byte
	failed bool
}

func (r *reader) varint() uint64 {
	// Most lengths fit into one byte.
	if r.at < len(r.frame) && r.frame[r.at] < 0x80 {
		r.at++
		return uint64(r.frame[r.at-1])
	}
	n, size := binary.Uvarint(r.frame[r.at:])
	if size <= 0 {
		r.failed = true
		return 0
	}
	r.at += size
	return n
}

// atMost reads a number that must not exceed limit.
func (r *reader) atMost(limit uint64) uint64 {
	n := r.varint()
	r.failed = r.failed || n > limit
	return n
}

func (r *reader) take(n uint64) []byte {
	if n > uint64(len(r.frame)-r.at) {
		r.failed = true
		return nil
	}
	start := r.at
	r.at += int(n)
	return r.frame[start:r.at:r.at]
}

// stringNoCopy reads a string without copying it.
func (r *reader) stringNoCopy() string {
	b := r.take(r.varint())
	return unsafe.String(unsafe.SliceData(b), len(b))
}

func (r *reader) string() string {
	n := r.varint()
	if n == 0 {
		return ""
	}
	return string(r.take(n))
}

func (r *reader) optional() []byte {
	n := r.varint()
	if n == 0 {
		return nil
	}
	return r.take(n - 1)
}
