package wamp

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/wamp-operator/wamp-operator/router/wamp/internal/scan"
)

// shortForms holds the header bytes, in MessagePack or in CBOR, of the values that both encode in the same way. For a
// string, list or map with fewer than shortSize elements, the size is added to the header byte.
type shortForms struct {
	text, list, dict, falseValue, trueValue, null, float byte

	smallUints byte // an unsigned integer below this is its own header
	wideUint   byte // the first of the four headers of unsigned integers of 1, 2, 4 and 8 bytes
}

const shortSize = 16

var shortFormsOf = [...]shortForms{
	MessagePack: {text: 0xa0, list: 0x90, dict: 0x80, falseValue: 0xc2, trueValue: 0xc3, null: 0xc0, float: 0xcb, smallUints: 128, wideUint: 0xcc},
	CBOR:        {text: 0x60, list: 0x80, dict: 0xa0, falseValue: 0xf4, trueValue: 0xf5, null: 0xf6, float: 0xfb, smallUints: 24, wideUint: 0x18},
}

// uintSizeClass maps the number of significant bytes of an integer to the binary logarithm of its encoded width.
var uintSizeClass = [9]uint8{0, 0, 1, 2, 2, 3, 3, 3, 3}

// appendUint is syntax.appendUint without a branch for each width, which the processor could not predict.
func (f *shortForms) appendUint(dst []byte, v uint64) []byte {
	class := uintSizeClass[uint(bits.Len64(v)+7)/8]
	head := uint64(f.wideUint + class)
	width := 1 << (class & 3)
	if v < uint64(f.smallUints) {
		head = v
		width = 0
	}
	dst = binary.BigEndian.AppendUint64(append(dst, byte(head)), v<<((64-8*width)&63))
	return dst[:len(dst)-8+width]
}

// appendDouble appends the float64 that has the given bits.
func (f *shortForms) appendDouble(dst []byte, double uint64) []byte {
	return binary.BigEndian.AppendUint64(append(dst, f.float), double)
}

// container is a list or map that is being written.
type container struct {
	start      int // output offset of the header, which is one byte until the container ends
	items      int // elements so far; in a map, both keys and values
	firstEntry int
	dict       bool
	keys       keyFilter
}

// keyFilter is a Bloom filter for the keys of a map. For most maps it proves that no key is repeated, without comparing all
// pairs of keys.
type keyFilter struct {
	a, b             uint64
	mayHaveDuplicate bool // a key may occur twice
}

// add records a key by its length and its first eight bytes, which are padded with zeros.
func (f *keyFilter) add(word uint64, size int) {
	hash := (word + uint64(size)) * 0x9e3779b97f4a7c15
	a, b := uint64(1)<<(hash>>58), uint64(1)<<(hash>>52&63)
	f.mayHaveDuplicate = f.mayHaveDuplicate || f.a&a != 0 && f.b&b != 0
	f.a, f.b = f.a|a, f.b|b
}

// fromCheckedJSON is the fast path that converts a JSON list or dictionary to MessagePack or CBOR. Package scan must have
// validated the input, so that no checks and no recursion are needed. Uncommon scalars go through converter.value, which
// must not fail, so the converter must have no size limit.
func (c *converter) fromCheckedJSON() {
	var outer [scan.MaxDepth]container
	var in container
	b, dst, forms := c.b, c.dst, c.forms
	for i, depth := 0, 0; i < len(b); {
		switch first := b[i]; first {
		case ',', ':', ' ', '\n', '\t', '\r':
			i++
			continue
		case '[', '{':
			outer[depth], in = in, container{start: len(dst), firstEntry: len(c.entries), dict: first == '{'}
			i, depth, dst = i+1, depth+1, append(dst, 0)
			continue
		case ']', '}':
			dst = c.endContainer(dst, &in)
			i, depth, in = i+1, depth-1, outer[depth-1]
		case '"':
			start, key := len(dst), in.dict && in.items&1 == 0
			if size, word := shortText(b[i+1:]); size < shortSize && cap(dst)-start > shortSize {
				dst = append(dst, forms.text+byte(size))[:start+1+size]
				*(*[shortSize]byte)(dst[start+1 : start+1+shortSize]) = [shortSize]byte(b[i+1:])
				if i += size + len(`""`); key {
					in.keys.add(word, size)
				}
			} else {
				dst, i = c.checkedString(dst, i, key)
				in.keys.mayHaveDuplicate = in.keys.mayHaveDuplicate || key
			}
			if key {
				c.entries = append(c.entries, entry{start: uint32(start), keyEnd: uint32(len(dst))})
			}
		case 't':
			i, dst = i+len("true"), append(dst, forms.trueValue)
		case 'f':
			i, dst = i+len("false"), append(dst, forms.falseValue)
		case 'n':
			i, dst = i+len("null"), append(dst, forms.null)
		default:
			dst, i = c.checkedNumber(dst, i)
		}
		in.items++
		if i < len(b) && (b[i] == ',' || b[i] == ':') { // skipping the separator here saves a branch that is hard to predict
			i++
		}
	}
	c.dst = dst
}

// shortText returns the length and the first eight bytes of a JSON string. b begins after the opening quote. It returns the
// length shortSize if the fast path does not apply: the string is too long or not plain ASCII, or b is shorter than
// shortSize.
func shortText(b []byte) (size int, word uint64) {
	if len(b) < shortSize {
		return shortSize, 0
	}
	word = binary.LittleEndian.Uint64(b)
	if size = plainBytes(word); size < 8 {
		word &= 1<<(8*size&63) - 1
	} else {
		size += plainBytes(binary.LittleEndian.Uint64(b[8:]))
	}
	if size == shortSize || b[size] != '"' {
		return shortSize, 0
	}
	return size, word
}

func (c *converter) endContainer(dst []byte, in *container) []byte {
	k, n, head := kindArray, in.items, c.forms.list
	if in.dict {
		k, n, head = kindMap, n/2, c.forms.dict
		if in.keys.mayHaveDuplicate {
			c.dst = dst
			n -= c.dropRepeated(in.firstEntry)
			dst = c.dst
		}
		c.entries = c.entries[:in.firstEntry]
	}
	if n < shortSize {
		dst[in.start] = head + byte(n)
		return dst
	}
	c.dst = dst
	c.end(k, in.start, in.start+1, n)
	return c.dst
}

// maxStringHead is the size of the longest header of a text or of binary data, in MessagePack and in CBOR.
const maxStringHead = 5

// checkedString appends the JSON string at offset i. It needs no second buffer: the content is decoded into dst, behind room
// for the longest header, and appendItem moves it up to the actual header.
func (c *converter) checkedString(dst []byte, i int, key bool) (_ []byte, next int) {
	start := len(dst)
	dst = append(dst, make([]byte, maxStringHead)...)
	encoded, isBinary := bytes.CutPrefix(c.b[i:], []byte(`"\u0000`))
	if key || !isBinary {
		var rest []byte
		dst, rest = appendUnescaped(dst, c.b[i+1:])
		c.it.text(unsafeString(dst[start+maxStringHead:]))
		return c.out.appendItem(dst[:start], &c.it), len(c.b) - len(rest)
	}
	encoded, rest, _ := bytes.Cut(encoded, []byte(`"`))
	dst, err := appendFromBase64(dst, encoded)
	if err != nil { // a text, or binary data with further escapes
		dst, next, _ = c.appendValue(dst[:start], i, 0)
		return dst, next
	}
	c.it.bytes(unsafeString(dst[start+maxStringHead:]))
	return c.out.appendItem(dst[:start], &c.it), len(c.b) - len(rest)
}

// checkedNumber appends the JSON number at offset start.
func (c *converter) checkedNumber(dst []byte, start int) (_ []byte, next int) {
	b := c.b
	var sign uint64 // 1 for a minus
	if b[start] == '-' {
		sign = 1
	}
	first := start + int(sign)
	digits, next := readDigits(b, first, 0)
	whole := next - first
	decimals := 0
	if b[next] == '.' {
		fraction := next + 1
		digits, next = readDigits(b, fraction, digits)
		decimals = next - fraction
	}
	switch {
	case whole+decimals > maxExactDigits, digits > maxDividend, b[next]|0x20 == 'e': // left to converter.value
	case decimals > 0 && digits < 1<<53: // both operands are exact as float64, so the quotient is rounded correctly
		size := float64(int64(digits)) / float64(int64(powersOfTen[decimals]))
		return c.forms.appendDouble(dst, sign<<63|math.Float64bits(size)), next
	case decimals > 0:
		return c.forms.appendDouble(dst, sign<<63|decimalBits(digits, decimals)), next
	case sign == 0:
		return c.forms.appendUint(dst, digits), next
	case digits != 0: // -0 is a double
		return c.appendInt(dst, -int64(digits)), next
	}
	dst, next, _ = c.appendValue(dst, start, 0)
	return dst, next
}

// readDigits returns n followed by the decimal digits at b[i], and the offset of the byte that must follow them. The result
// overflows beyond maxExactDigits.
func readDigits(b []byte, i int, n uint64) (_ uint64, next int) {
	for {
		digit := uint64(b[i]) - '0'
		if digit > 9 {
			return n, i
		}
		n = 10*n + digit
		i++
	}
}
