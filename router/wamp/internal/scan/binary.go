package scan

// MessagePack and CBOR have the same shape: a first byte gives the kind of a value, and either its size or
// the width of the size that follows. So one loop reads both, with a table for each.

type class uint8

const (
	unhandled class = iota
	opaque          // size bytes follow
	text            // size bytes of UTF-8 follow
	list            // size values follow
	dict            // size pairs follow
)

// head describes the meaning of a value's first byte in MessagePack or CBOR.
type head struct {
	class class
	size  uint8
	width uint8 // bytes of a big-endian size that follows, if any
	_     uint8 // pads head to 4 bytes, so that indexing a table is a shift
}

var msgpackHeads = func() (t [256]head) {
	for c := range t {
		switch {
		case c < 0x80, c >= 0xe0, c == 0xc0, c == 0xc2, c == 0xc3:
			t[c].class = opaque
		case c < 0x90:
			t[c] = head{class: dict, size: uint8(c & 0x0f)}
		case c < 0xa0:
			t[c] = head{class: list, size: uint8(c & 0x0f)}
		case c < 0xc0:
			t[c] = head{class: text, size: uint8(c & 0x1f)}
		case c >= 0xc4 && c <= 0xc6: // bin
			t[c] = head{class: opaque, width: 1 << (c - 0xc4)}
		case c >= 0xca && c <= 0xd3: // float, uint, int
			t[c] = head{class: opaque, size: 1 << (c & 3)}
		case c >= 0xd4 && c <= 0xd8: // fixext
			t[c] = head{class: opaque, size: 1 + 1<<(c-0xd4)}
		case c >= 0xd9 && c <= 0xdb:
			t[c] = head{class: text, width: 1 << (c - 0xd9)}
		case c == 0xdc, c == 0xdd:
			t[c] = head{class: list, width: 2 << (c & 1)}
		case c == 0xde, c == 0xdf:
			t[c] = head{class: dict, width: 2 << (c & 1)}
		}
	}
	return t
}()

// cborHeads maps the first byte of a CBOR value to its meaning. Tags, indefinite lengths, 64-bit lengths and two-byte simple
// values are left unhandled.
var cborHeads = func() (t [256]head) {
	sized := [8]class{2: opaque, 3: text, 4: list, 5: dict}
	for c := range t {
		major, info := c>>5, uint8(c&0x1f)
		switch {
		case major == 6, info > 27, c == 0xf8:
		case sized[major] == unhandled && info < 24:
			t[c].class = opaque
		case sized[major] == unhandled:
			t[c] = head{class: opaque, size: 1 << (info - 24)}
		case info < 24:
			t[c] = head{class: sized[major], size: info}
		case info < 27:
			t[c] = head{class: sized[major], width: 1 << (info - 24)}
		}
	}
	return t
}()

// MessagePack validates the value that begins at b[at], and returns the offset after it, or Unsure.
func MessagePack(b []byte, at int) int { return scanWithTable(&msgpackHeads, b, uint(at)) }

// CBOR validates the value that begins at b[at], and returns the offset after it, or Unsure.
func CBOR(b []byte, at int) int { return scanWithTable(&cborHeads, b, uint(at)) }

func scanWithTable(heads *[256]head, b []byte, i uint) int {
	var outer [MaxDepth]uint // values that are left in the enclosing containers
	n, depth, left := uint(len(b)), 0, uint(1)
	for i < n {
		h := &heads[b[i]]
		i++
		size := uint(h.size)
		if width := uint(h.width); width != 0 {
			if width > n-i {
				return Unsure
			}
			for _, c := range b[i : i+width] {
				size = size<<8 | uint(c)
			}
			i += width
		}
		if size > n-i {
			return Unsure
		}
		left--
		switch {
		case h.class == text:
			shortASCII := size < 8 && n-i >= 8 && word(b, i)&highs&(1<<(8*size&63)-1) == 0
			if !shortASCII && !ValidUTF8(b[i:i+size]) {
				return Unsure
			}
			i += size
		case h.class == opaque:
			i += size
		case h.class == unhandled, depth == MaxDepth:
			return Unsure
		default:
			outer[depth], left = left, size<<(h.class-list)
			depth++
		}
		for left == 0 {
			if depth == 0 {
				return int(i)
			}
			depth--
			left = outer[depth]
		}
	}
	return Unsure
}
