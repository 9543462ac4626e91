package transport

import (
	"math/bits"
)

// rawFraming is the RawSocket framing: one octet of type, three of length (WAMP advanced
// profile, "RawSocket Transport").
type rawFraming struct {
	max     int // the maximum message size that this side announced
	peerMax int // the maximum message size that the peer announced
}

const (
	rawMagic      = 0x7f
	rawHeader     = 4
	rawMaxPayload = 1 << 24

	rawRegular        = 0
	rawPing           = 1
	rawPong           = 2
	rawExtraLengthBit = 8 // the 25th bit of the length, in the first octet; set only for exactly 16 MiB
)

func (r *rawFraming) parse(b []byte, most *sizeLimit, f *frame) (ok bool, err error) {
	if len(b) < rawHeader {
		return false, nil
	}
	*f = frame{fin: true, header: rawHeader, length: int(b[1])<<16 | int(b[2])<<8 | int(b[3])}
	kind := b[0]
	if kind&^7 == rawExtraLengthBit && f.length == 0 {
		kind, f.length = kind&7, rawMaxPayload
	}
	switch kind {
	case rawRegular:
		f.kind = frameData
	case rawPing:
		f.kind = framePing
	case rawPong:
		f.kind = framePong
	default:
		return false, protocolError(CloseProtocolError, "unknown RawSocket frame type 0x%02x", b[0])
	}
	if f.length > min(most.bytes, r.max) {
		announced := sizeLimit{min(most.bytes, r.max), most.name}
		return false, announced.exceeded(uint64(f.length))
	}
	return true, nil
}

func (*rawFraming) headerSize(int) int { return rawHeader }

func (*rawFraming) writeHeader(b []byte, kind frameKind, payload int) {
	b[0] = rawRegular
	switch kind {
	case framePing:
		b[0] = rawPing
	case framePong:
		b[0] = rawPong
	}
	if payload == rawMaxPayload {
		b[0] |= rawExtraLengthBit
	}
	b[1], b[2], b[3] = byte(payload>>16), byte(payload>>8), byte(payload)
}

func (r *rawFraming) maxPayload() int { return r.peerMax }

// rawLengthCode returns the code of the largest length, 2^(9+code) bytes, that does not exceed n.
func rawLengthCode(n int) byte {
	return byte(min(max(bits.Len(uint(n))-10, 0), 15))
}

// rawLength returns the largest payload that a length code allows.
func rawLength(code byte) int { return 1 << (9 + code) }
