package wamp

import (
	"encoding/binary"
	"math"
	"math/bits"
)

// headClass is the type of a MessagePack or CBOR value, as far as the fast path distinguishes types.
type headClass uint8

const (
	headOther    headClass = iota // left to converter.value
	headUint                      // the value is the argument
	headSigned                    // the argument is in two's complement
	headNegative                  // the value is -1 minus the argument
	headDouble                    // the argument holds the bits of a float64
	headLiteral                   // the argument is an index into literals
	headText                      // the argument is the length, which is below shortSize
	headList                      // the argument is the number of elements
	headDict                      // the argument is the number of entries
)

// headByte is the meaning of a value's first byte. The value's argument is part of that byte, or follows in the next width bytes.
type headByte struct {
	class headClass
	width uint8
	small uint8  // the argument, if width is 0
	mask  uint64 // has the low 8*width bits set
}

// headTable holds the meaning of each first byte in one serialization.
type headTable [256]headByte

// setSmall enters count consecutive first bytes, whose arguments are 0, 1, 2 and so on.
func (t *headTable) setSmall(class headClass, first, count int) {
	for n := range count {
		t[first+n] = headByte{class: class, small: uint8(n)}
	}
}

// setWide enters consecutive first bytes, which are followed by arguments of the given widths.
func (t *headTable) setWide(class headClass, first int, widths ...uint8) {
	for n, width := range widths {
		t[first+n] = headByte{class: class, width: width, mask: 1<<(8*width) - 1}
	}
}

// literals holds false, true and null in each serialization.
var literals = [...][3]string{
	JSON:        {"false", "true", "null"},
	MessagePack: {"\xc2", "\xc3", "\xc0"},
	CBOR:        {"\xf4", "\xf5", "\xf6"},
}

var headTables = func() (tables [CBOR + 1]headTable) {
	t := &tables[MessagePack]
	t.setSmall(headUint, 0x00, 128)
	t.setWide(headUint, 0xcc, 1, 2, 4, 8)
	t.setWide(headSigned, 0xd0, 1, 2, 4, 8)
	for n := range 32 {
		t[0xff-n] = headByte{class: headNegative, small: uint8(n)}
	}
	t.setWide(headDouble, 0xcb, 8)
	t.setSmall(headLiteral, 0xc2, 2)
	t[0xc0] = headByte{class: headLiteral, small: 2}
	t.setSmall(headText, 0xa0, shortSize)
	t.setSmall(headList, 0x90, 16)
	t.setWide(headList, 0xdc, 2, 4)
	t.setSmall(headDict, 0x80, 16)
	t.setWide(headDict, 0xde, 2, 4)

	t = &tables[CBOR]
	t.setSmall(headUint, 0x00, 24)
	t.setWide(headUint, 0x18, 1, 2, 4, 8)
	t.setSmall(headNegative, 0x20, 24)
	t.setWide(headNegative, 0x38, 1, 2, 4) // an argument of eight bytes may exceed an int64
	t.setWide(headDouble, 0xfb, 8)
	t.setSmall(headLiteral, 0xf4, 3)
	t.setSmall(headText, 0x60, shortSize)
	t.setSmall(headList, 0x80, 24)
	t.setWide(headList, 0x98, 1, 2, 4)
	t.setSmall(headDict, 0xa0, 24)
	t.setWide(headDict, 0xb8, 1, 2, 4)
	return tables
}()

// fromBinary is the fast path from MessagePack or CBOR to another serialization. It appends the n consecutive values at
// offset i to dst, which takes the place of c.dst. Like converter.value, it returns the next offset and the reason for a failure.
//
// Uncommon and malformed values are left to converter.value. Output and errors equal those of that function, and so does the
// output's length at an error, which decides whether the limit was exceeded.
func (c *converter) fromBinary(dst []byte, i, n, depth int) ([]byte, int, string) {
	for ; n > 0; n-- {
		if len(dst) > c.checkAt {
			c.dst = dst
			if !c.checkpoint() {
				return dst, i, whyBeyondLimit
			}
			dst = c.dst
		}
		class := headOther
		var arg uint64
		var next int
		if len(c.b)-i > 8 { // the last bytes of the input are left to converter.value
			b := c.b[i : i+9]
			head := &c.heads[b[0]]
			class = head.class
			wide := bits.RotateLeft64(binary.BigEndian.Uint64(b[1:]), 8*int(head.width)) & head.mask
			arg = uint64(head.small) | wide
			next = i + 1 + int(head.width)
		}

		why := ""
		switch {
		case class == headUint && c.to == JSON:
			dst = appendDecimal(dst, arg)
		case class == headUint:
			dst = c.forms.appendUint(dst, arg)
		case class == headDouble && c.to == JSON:
			dst = appendJSONDouble(dst, math.Float64frombits(arg))
		case class == headDouble:
			dst = c.forms.appendDouble(dst, arg)
		case class == headText:
			var ok bool
			dst, _, ok = c.appendShortText(dst, next, int(arg))
			next += int(arg)
			if !ok {
				dst, next, why = c.appendValue(dst, i, depth)
			}
		case class == headLiteral:
			dst = append(dst, literals[c.to][arg]...)
		case class == headList && depth > 0 && arg <= uint64(len(c.b)-next):
			dst, next, why = c.binaryList(dst, next, int(arg), depth)
		case class == headDict && depth > 0 && arg <= uint64(min((len(c.b)-next)/2, earlyDedupEntries)):
			dst, next, why = c.binaryDict(dst, next, int(arg), depth)
		case class == headSigned:
			unusedBits := 64 - 8*(next-i-1)
			dst = c.appendInt(dst, int64(arg)<<unusedBits>>unusedBits)
		case class == headNegative:
			dst = c.appendInt(dst, -1-int64(arg))
		default:
			dst, next, why = c.appendValue(dst, i, depth)
		}
		if why != "" {
			return dst, next, why
		}
		i = next
		if n > 1 && c.to == JSON {
			dst = append(dst, ',')
		}
	}
	return dst, i, ""
}

// binaryList appends the list whose n elements begin at offset i.
func (c *converter) binaryList(dst []byte, i, n, depth int) (_ []byte, next int, why string) {
	dst = c.out.appendArray(dst, n)
	dst, next, why = c.fromBinary(dst, i, n, depth-1)
	if why == "" && c.to == JSON {
		dst = append(dst, ']')
	}
	return dst, next, why
}

// binaryDict appends the map whose n entries begin at offset i.
func (c *converter) binaryDict(dst []byte, i, n, depth int) (_ []byte, next int, why string) {
	start := len(dst)
	dst = c.out.appendMap(dst, n)
	body := len(dst)
	first := len(c.entries)
	var keys keyFilter
	for element := range n {
		if element > 0 && c.to == JSON {
			dst = append(dst, ',')
		}
		keyStart := len(dst)
		var size int
		var word uint64
		var short bool
		if i < len(c.b) && c.heads[c.b[i]].class == headText {
			size = int(c.heads[c.b[i]].small)
			dst, word, short = c.appendShortText(dst, i+1, size)
		}
		if short {
			keys.add(word, size)
			i += 1 + size
		} else {
			keys.mayHaveDuplicate = true
			c.dst = dst
			if i, why = c.key(i, depth); why != "" {
				return c.dst, i, why
			}
			dst = c.dst
		}
		c.entries = append(c.entries, entry{start: uint32(keyStart), keyEnd: uint32(len(dst))})
		if c.to == JSON {
			dst = append(dst, ':')
		}
		if dst, i, why = c.fromBinary(dst, i, 1, depth-1); why != "" {
			return dst, i, why
		}
	}
	if keys.mayHaveDuplicate {
		c.dst = dst
		c.end(kindMap, start, body, n-c.dropRepeated(first))
		dst = c.dst
	} else if c.to == JSON {
		dst = append(dst, '}')
	}
	c.entries = c.entries[:first]
	return dst, i, ""
}

// appendShortText appends the text of size < shortSize bytes at offset i, and returns its first eight bytes for keyFilter.
// It appends nothing and reports false if the text is not plain ASCII, or is too near the end of the input.
func (c *converter) appendShortText(dst []byte, i, size int) (_ []byte, word uint64, ok bool) {
	if len(c.b)-i < shortSize {
		return dst, 0, false
	}
	text := (*[shortSize]byte)(c.b[i : i+shortSize])
	word = binary.LittleEndian.Uint64(text[:8])
	plain := plainBytes(word)
	if size > 8 && plain == 8 {
		plain += plainBytes(binary.LittleEndian.Uint64(text[8:]))
	}
	if plain < size {
		return dst, 0, false
	}
	// Copying a constant number of bytes and cutting off the excess needs no call.
	end := len(dst) + 1 + size
	if c.to == JSON {
		dst = append(append(dst, '"'), text[:]...)
		dst = append(dst[:end], '"')
	} else {
		dst = append(append(dst, c.forms.text+byte(size)), text[:]...)
		dst = dst[:end]
	}
	return dst, word & (1<<(8*uint(size)) - 1), true
}

// appendValue is converter.value for a fast path, which keeps the output in dst.
func (c *converter) appendValue(dst []byte, i, depth int) (_ []byte, next int, why string) {
	c.dst = dst
	next, why = c.value(i, depth)
	return c.dst, next, why
}

func (c *converter) appendInt(dst []byte, v int64) []byte {
	c.it.int(v)
	return c.out.appendItem(dst, &c.it)
}
