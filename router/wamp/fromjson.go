package wamp

import (
	"encoding/binary"
	"math"

	"github.com/wamp-operator/wamp-operator/router/wamp/internal/scan"
)

// shortForms holds the header bytes, in MessagePack or in CBOR, of the values that both encode in the same way. For a
// string, list or map with fewer than shortSize elements, the size is added to the header byte.
type shortForms struct{ text, list, dict, falseValue, trueValue, null, float byte }

const shortSize = 16

var shortFormsOf = [...]shortForms{
	MessagePack: {text: 0xa0, list: 0x90, dict: 0x80, falseValue: 0xc2, trueValue: 0xc3, null: 0xc0, float: 0xcb},
	CBOR:        {text: 0x60, list: 0x80, dict: 0xa0, falseValue: 0xf4, trueValue: 0xf5, null: 0xf6, float: 0xfb},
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

func (f *keyFilter) add(hash uint64) {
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
	b, dst, forms := c.b, c.dst, shortFormsOf[c.to]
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
					in.keys.add((word + uint64(size)) * 0x9e3779b97f4a7c15)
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
	k, n, head := kindArray, in.items, shortFormsOf[c.to].list
	if in.dict {
		k, n, head = kindMap, n/2, shortFormsOf[c.to].dict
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

func (c *converter) checkedString(dst []byte, i int, key bool) (_ []byte, next int) {
	next, escaped, _ := jsonString(c.b, i)
	if !escaped {
		return c.out.appendString(dst, unsafeString(c.b[i+1:next-1])), next
	}
	if c.dst = dst; key {
		_, _ = c.key(i, 0)
	} else {
		_, _ = c.value(i, 0)
	}
	return c.dst, next
}

// exactDigits is the number of decimal digits that a float64 always holds exactly. The power of ten for the decimal point is
// then exact too, so dividing by it gives a correctly rounded result.
const exactDigits = 15

func (c *converter) checkedNumber(dst []byte, start int) (_ []byte, next int) {
	b, digits, point := c.b, uint64(0), 0
	for next = start; ; next++ {
		if digit := b[next] - '0'; digit < 10 {
			digits = 10*digits + uint64(digit)
		} else if b[next] == '.' {
			point = next
		} else {
			break
		}
	}
	switch {
	case next == start || next-start > exactDigits || b[next]|0x20 == 'e':
		c.dst = dst
		next, _ = c.value(start, 0)
		return c.dst, next
	case point == 0:
		return c.out.appendUint(dst, digits), next
	}
	f := float64(digits) / math.Pow10(next-point-1)
	return binary.BigEndian.AppendUint64(append(dst, shortFormsOf[c.to].float), math.Float64bits(f)), next
}
